package v1alpha1

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Condition types of KickPolicy, KickRequest and KickNotification. Ready, Reconciling and Stalled follow kstatus. KICK also writes
// Reconciling and Stalled when they are False, so that a client never has to interpret a missing condition.
const (
	// ConditionReady is True when a policy is in force or a request has ended well.
	ConditionReady = "Ready"
	// ConditionReconciling is True while KICK expects progress without anybody's help.
	ConditionReconciling = "Reconciling"
	// ConditionStalled is True when a person has to act.
	ConditionStalled = "Stalled"
)

// ConditionRestarted reports whether a KickRequest led to a restart. It is True after a completed restart, False if the restart
// was not needed or failed, and Unknown while the request is open.
const ConditionRestarted = "Restarted"

// ConditionScopeExclusive reports whether a KickPolicy is the only policy that selects its workloads. Policies may share a
// workload. All of them then have to permit its restart.
const ConditionScopeExclusive = "ScopeExclusive"

// Reasons of the condition ScopeExclusive.
const (
	// ReasonSharedWorkloads: another policy selects some of the workloads too; the message names it.
	ReasonSharedWorkloads = "SharedWorkloads"
	// ReasonNoOverlap: no other policy selects any of the workloads.
	ReasonNoOverlap = "NoOverlap"
)

// ConditionSelectorsMatch reports whether the selectors of a policy find workloads and sources. Its message lists labels that exist.
const ConditionSelectorsMatch = "SelectorsMatch"

// Reasons of the condition SelectorsMatch.
const (
	// ReasonMatched: the policy selects workloads.
	ReasonMatched = "Matched"
	// ReasonNoWorkloads: there is no workload that the policy could select.
	ReasonNoWorkloads = "NoWorkloads"
	// ReasonNothingSelected: a selector matches none of the workloads, or none of their sources. Ready shows this reason too.
	ReasonNothingSelected = "NothingSelected"
	// ReasonPodLabelsOnly: the policy selects some workloads, and misses others that carry the labels only on their Pods.
	ReasonPodLabelsOnly = "PodLabelsOnly"
)

// ConditionScheduleCurrent is False once a window with dates is over.
const ConditionScheduleCurrent = "ScheduleCurrent"

// Reasons of the condition ScheduleCurrent.
const (
	// ReasonNoWindowOver: every window with dates is active or still to come.
	ReasonNoWindowOver = "NoWindowOver"
	// ReasonWindowOver: a window with dates has ended; the message names it.
	ReasonWindowOver = "WindowOver"
)

// Reasons shared with other controllers that speak this vocabulary.
const (
	// ReasonSucceeded: a policy is in force; a request's restart is complete.
	ReasonSucceeded = "Succeeded"
	// ReasonProgressing: KICK is at work, and no more specific reason applies.
	ReasonProgressing = "Progressing"
)

// Reasons of a KickPolicy.
const (
	// ReasonSuspended: spec.suspend is true. A suspended policy is Ready: it does what was asked.
	ReasonSuspended = "Suspended"
	// ReasonSelectorInvalid: a selector does not parse, so the policy selects nothing.
	ReasonSelectorInvalid = "SelectorInvalid"
	// ReasonScheduleInvalid: a window does not parse, so the policy permits no restart. The requests of its workloads show the same
	// reason in phase WaitingForGate.
	ReasonScheduleInvalid = "ScheduleInvalid"
	// ReasonReservedNamespace: the policy lives in KICK's own namespace, which is never managed.
	ReasonReservedNamespace = "ReservedNamespace"
)

// Reasons of a KickNotification, beside Succeeded.
const (
	// ReasonSecretMissing: the Secret of spec.secretRef does not exist.
	ReasonSecretMissing = "SecretMissing"
	// ReasonSecretNotPermitted: the Secret lacks the label kick.dev/notification and is not permitted otherwise.
	ReasonSecretNotPermitted = "SecretNotPermitted"
	// ReasonSecretInvalid: the Secret holds no valid URL, or malformed headers.
	ReasonSecretInvalid = "SecretInvalid"
	// ReasonHostNotPermitted: KICK's administrator does not permit messages to the host of the URL.
	ReasonHostNotPermitted = "HostNotPermitted"
	// ReasonDeliveryFailing: the receiver does not accept a message. KICK retries.
	ReasonDeliveryFailing = "DeliveryFailing"
	// ReasonReceiverGone: the receiver answers that it no longer exists. KICK sends nothing until the notification or the content of
	// its Secret changes.
	ReasonReceiverGone = "ReceiverGone"
)

// Reasons of a KickRequest, by the phase in which they appear.
const (
	// ReasonPolicySuspended (WaitingForGate): every policy that selects the workload is suspended, or a cluster policy is.
	ReasonPolicySuspended = "PolicySuspended"
	// ReasonDryRun (WaitingForGate): the Pods are stale, and every policy that selects the workload is a dry run.
	ReasonDryRun = "DryRun"
	// ReasonMissingSource (WaitingForGate): new Pods could not start, because a required source or key does not exist.
	ReasonMissingSource = "MissingSource"
	// ReasonMinInterval (WaitingForGate): the workload was restarted a short while ago.
	ReasonMinInterval = "MinInterval"
	// ReasonConcurrencyLimit (WaitingForGate): a policy or the cluster has reached its limit on concurrent restarts.
	ReasonConcurrencyLimit = "ConcurrencyLimit"
	// ReasonOutsideSchedule (WaitingForGate): the windows of a policy are closed; status.gate tells when they open.
	ReasonOutsideSchedule = "OutsideSchedule"
	// ReasonNeverOpens (WaitingForGate): the windows of the policies do not open within 366 days. A KickPolicy shows this reason for
	// its own windows, and stays Ready.
	ReasonNeverOpens = "NeverOpens"
	// ReasonQuietPeriod (WaitingForGate): KICK waits for further changes, to cover them with one restart.
	ReasonQuietPeriod = "QuietPeriod"
	// ReasonVersionsKeepChanging (WaitingForGate): the versions of a SecretProviderClass changed right after each of two restarts.
	ReasonVersionsKeepChanging = "VersionsKeepChanging"
	// ReasonDisruptionBudget (WaitingForGate): a PodDisruptionBudget of the workload has no room, because Pods are missing.
	ReasonDisruptionBudget = "DisruptionBudget"
	// ReasonDowntime (WaitingForGate): no Pod of an Argo Rollout would serve during the restart, and a policy does not accept that.
	ReasonDowntime = "Downtime"
	// ReasonEvictionBlocked (WaitingForGate): the controller of an Argo Rollout could not evict the Pods.
	ReasonEvictionBlocked = "EvictionBlocked"
	// ReasonHelmInProgress (WaitingForGate): Helm installs, upgrades or rolls back the release that owns the workload.
	ReasonHelmInProgress = "HelmInProgress"
	// ReasonAwaitingCanary (WaitingForGate): another workload tries the change first.
	ReasonAwaitingCanary = "AwaitingCanary"
	// ReasonCanaryFailed (WaitingForGate): the workload that tried the change first has failed.
	ReasonCanaryFailed = "CanaryFailed"

	// ReasonConfigurationError (WaitingForGate): a sync window of the owner's AppProject, or a setting of Argo CD it
	// depends on, cannot be read. OutsideSchedule is also the reason while sync windows are closed.
	ReasonConfigurationError = "ConfigurationError"

	// ReasonOwnerUnknown (WaitingForOwner): no GitOps object that deploys to this cluster lists the workload.
	ReasonOwnerUnknown = "OwnerUnknown"
	// ReasonMultipleOwners (WaitingForOwner): more than one GitOps object lists the workload.
	ReasonMultipleOwners = "MultipleOwners"
	// ReasonProviderUnavailable (WaitingForOwner): the GitOps tool is not installed, or its objects cannot be read. On a
	// KickPolicy: the tool that spec.gitOps.provider names is not installed.
	ReasonProviderUnavailable = "ProviderUnavailable"
	// ReasonProjectUnknown (WaitingForOwner): the AppProject of the owner does not exist or does not admit it.
	ReasonProjectUnknown = "ProjectUnknown"

	// ReasonOwnerDeleting (WaitingForApplicationSync): the owner is being deleted.
	ReasonOwnerDeleting = "OwnerDeleting"
	// ReasonOwnerSuspended (WaitingForApplicationSync): the owner is not being reconciled, so its status may be out of date.
	ReasonOwnerSuspended = "OwnerSuspended"
	// ReasonSyncInProgress (WaitingForApplicationSync): a sync of the owner is running or due.
	ReasonSyncInProgress = "SyncInProgress"
	// ReasonOutOfSync (WaitingForApplicationSync): the owner differs from its source, or failed to apply it.
	ReasonOutOfSync = "OutOfSync"

	// ReasonRolloutInProgress (WaitingForRollout): a rollout KICK did not start has to end first.
	ReasonRolloutInProgress = "RolloutInProgress"
	// ReasonPaused (WaitingForRollout): the Deployment is paused; KICK waits for its resume.
	ReasonPaused = "Paused"

	// ReasonStamping (Executing): the restart is decided, and its stamp is about to be written or is a few seconds old.
	ReasonStamping = "Stamping"
	// ReasonRollingOut (Executing): the stamp is on the template, the workload controller replaces the Pods.
	ReasonRollingOut = "RollingOut"
	// ReasonAwaitingManualReplacement (Executing): the stamp is on the template of a workload with update strategy OnDelete. The
	// restart ends when somebody has deleted the old Pods.
	ReasonAwaitingManualReplacement = "AwaitingManualReplacement"
	// ReasonRestartDenied (Executing): the API server refuses the stamp, because KICK lacks a right or an admission policy objects.
	ReasonRestartDenied = "RestartDenied"

	// ReasonAlreadyFresh (NoLongerRequired): every running Pod provably carries the change.
	ReasonAlreadyFresh = "AlreadyFresh"
	// ReasonNotManaged (NoLongerRequired): no policy selects the workload, or no source in scope is left.
	ReasonNotManaged = "NotManaged"
	// ReasonTemplateOnly (NoLongerRequired): another workload runs this one's template, and the message names it. KICK neither restarts
	// this workload nor says what any Pod carries.
	ReasonTemplateOnly = "TemplateOnly"
	// ReasonWithdrawn (NoLongerRequired): a restart by hand was withdrawn. The phase is Failed if the restart before it had failed.
	ReasonWithdrawn = "Withdrawn"

	// ReasonRolloutFailed (Failed): the Deployment exceeded its progress deadline after the stamp.
	ReasonRolloutFailed = "RolloutFailed"
	// ReasonRolloutDeadlineExceeded (Failed): the rollout after the stamp made no progress within the rollout deadline.
	ReasonRolloutDeadlineExceeded = "RolloutDeadlineExceeded"
	// ReasonStampRemoved (Failed): somebody keeps removing the stamp from the Pod template.
	ReasonStampRemoved = "StampRemoved"
	// ReasonRolledBack (Failed): somebody rolled the workload back while the restart was under way. KICK does not restart it
	// again for the same change.
	ReasonRolledBack = "RolledBack"
)

// Terminal reports whether a request in this phase has ended.
func (p Phase) Terminal() bool {
	switch p {
	case PhaseSucceeded, PhaseNoLongerRequired, PhaseFailed:
		return true
	default:
		return false
	}
}

// Ready returns the condition Ready, or the zero condition if KICK has not written a status yet.
func (s *KickRequestStatus) Ready() metav1.Condition {
	if ready := meta.FindStatusCondition(s.Conditions, ConditionReady); ready != nil {
		return *ready
	}
	return metav1.Condition{}
}

// OpenSince returns when the request was last opened, or the zero time if the request has ended. It reads the condition Restarted,
// because Ready does not change when a failed request reopens.
func (s *KickRequestStatus) OpenSince() time.Time {
	restarted := meta.FindStatusCondition(s.Conditions, ConditionRestarted)
	if restarted == nil || restarted.Status != metav1.ConditionUnknown {
		return time.Time{}
	}
	return restarted.LastTransitionTime.Time
}

// Waiting reports whether a request in this phase is held back.
func (p Phase) Waiting() bool {
	switch p {
	case PhaseWaitingForGate, PhaseWaitingForOwner, PhaseWaitingForApplicationSync, PhaseWaitingForRollout:
		return true
	default:
		return false
	}
}
