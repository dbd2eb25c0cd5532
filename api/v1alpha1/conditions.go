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
	// ReasonSharedWorkloads (ScopeExclusive): other policies select some of the workloads too. The message names them.
	// Do: Nothing, if you mean it: [all of them](concepts.md#several-policies-for-one-workload) have to permit a restart.
	ReasonSharedWorkloads = "SharedWorkloads"
	// ReasonNoOverlap (ScopeExclusive): no other policy selects any of the workloads.
	// Do: Nothing.
	ReasonNoOverlap = "NoOverlap"
)

// ConditionSelectorsMatch reports whether the selectors of a policy find workloads and sources. Its message lists labels that exist.
const ConditionSelectorsMatch = "SelectorsMatch"

// Reasons of the condition SelectorsMatch.
const (
	// ReasonMatched (SelectorsMatch): the policy selects workloads.
	// Do: Nothing.
	ReasonMatched = "Matched"
	// ReasonNoWorkloads (SelectorsMatch): there is no workload yet that the policy could select.
	// Do: Deploy the workloads, or check the namespace of the policy.
	ReasonNoWorkloads = "NoWorkloads"
	// ReasonNothingSelected (SelectorsMatch): a selector matches no namespace, no workload, or none of their sources. Ready shows this
	// reason too, and stays True.
	// Do: Mend the selector or add the labels. `kubectl kick preview -f` shows what a policy selects.
	ReasonNothingSelected = "NothingSelected"
	// ReasonPodLabelsOnly (SelectorsMatch): the policy selects some workloads, and misses others that carry the labels only on their Pods.
	// Do: Add the labels to the workloads themselves, if KICK should manage them.
	ReasonPodLabelsOnly = "PodLabelsOnly"
)

// ConditionScheduleCurrent is False once a window with dates is over.
const ConditionScheduleCurrent = "ScheduleCurrent"

// Reasons of the condition ScheduleCurrent.
const (
	// ReasonNoWindowOver (ScheduleCurrent): every window with dates is active or still to come.
	// Do: Nothing.
	ReasonNoWindowOver = "NoWindowOver"
	// ReasonWindowOver (ScheduleCurrent): a window with dates has ended. The message names it.
	// Do: Remove the window, or give it new dates.
	ReasonWindowOver = "WindowOver"
)

// ConditionSecretsFollowed is False on every policy while KICK runs without permission on Secrets, and absent otherwise.
const ConditionSecretsFollowed = "SecretsFollowed"

// Reasons of a KickPolicy.
const (
	// ReasonSuspended (Policy): `spec.suspend` is true. KICK still records changes, and the policy stays Ready.
	// Do: Set `spec.suspend: false` when restarts may go on.
	ReasonSuspended = "Suspended"
	// ReasonSelectorInvalid (Policy): a selector or `discovery.reloader` is invalid, so the policy selects nothing. SelectorsMatch
	// shows this reason too.
	// Do: Mend the field that the message names.
	ReasonSelectorInvalid = "SelectorInvalid"
	// ReasonSharedSourcesInvalid (Policy): `restart.sharedSources` or `restart.canaryNamespaces` is invalid. The rest of the policy is in
	// force, and each namespace has its own canaries for the sources concerned.
	// Do: Fix the field that the message names.
	ReasonSharedSourcesInvalid = "SharedSourcesInvalid"
	// ReasonReservedNamespace (Policy): the policy lives in KICK's own namespace, which is never managed. SelectorsMatch shows this reason
	// too.
	// Do: Move the policy and its workloads to another namespace.
	ReasonReservedNamespace = "ReservedNamespace"
)

// Reasons of a KickNotification, beside Succeeded.
const (
	// ReasonSecretMissing (Notification): the Secret of `spec.secretRef` does not exist.
	// Do: Create it, with the label `kick.dev/notification: "true"`.
	ReasonSecretMissing = "SecretMissing"
	// ReasonSecretNotPermitted (Notification): the Secret lacks the label `kick.dev/notification: "true"` and is not permitted otherwise,
	// or KICK runs [without Secrets](installation.md#configmaps-only).
	// Do: Add the label, or set the chart value that the message names.
	ReasonSecretNotPermitted = "SecretNotPermitted"
	// ReasonSecretInvalid (Notification): the Secret holds no valid URL, or malformed headers.
	// Do: Mend what the message names.
	ReasonSecretInvalid = "SecretInvalid"
	// ReasonHostNotPermitted (Notification): KICK's administrator does not permit messages to the host of the URL.
	// Do: Have the host added to the chart's `notifications.allowedHosts`.
	ReasonHostNotPermitted = "HostNotPermitted"
	// ReasonDeliveryFailing (Notification): the receiver does not accept a message. KICK [retries](notifications.md#delivery), and the
	// reason ends by itself when a message gets through.
	// Do: If it lasts, check the receiver, the URL and the headers.
	ReasonDeliveryFailing = "DeliveryFailing"
	// ReasonReceiverGone (Notification): the receiver answers that it no longer exists. KICK sends nothing until the notification or the
	// content of its Secret changes.
	// Do: Put a new URL into the Secret.
	ReasonReceiverGone = "ReceiverGone"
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
