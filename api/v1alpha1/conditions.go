package v1alpha1

import (
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Condition types of KickPolicy, KickRequest and KickNotification. Ready, Reconciling and Stalled follow kstatus. KICK also writes
// Reconciling and Stalled when they are False, so that a client never has to interpret a missing condition.
const (
	// ConditionReady is True when a policy is in effect or a request has finished successfully.
	ConditionReady = "Ready"
	// ConditionReconciling is True while KICK expects progress without manual action.
	ConditionReconciling = "Reconciling"
	// Condition
	ConditionStalled = "Stalled"
)

// ConditionRestarted reports whether a KickRequest led to a restart. It is True after a completed restart, False if the restart
// was not needed or failed, and Unknown while the request is open.
const ConditionRestarted = "Restarted"

// ConditionScopeExclusive reports whether a KickPolicy is the only policy that selects its workloads. If several policies select a
// workload, all of them have to allow its restart.
const ConditionScopeExclusive = "ScopeExclusive"

// Reasons of the condition ScopeExclusive.
const (
	// ReasonSharedWorkloads (ScopeExclusive): other policies also select some of the workloads.
	// Do: Nothing, if this is intended. [All of the policies](namespaces.md) have to allow a restart.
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
	// ReasonNoWorkloads (SelectorsMatch): there are no workloads yet that the policy could select.
	// Do: Deploy the workloads, or check the policy's namespace.
	ReasonNoWorkloads = "NoWorkloads"
	// ReasonNothingSelected (SelectorsMatch): a selector matches no namespace, no workload, or none of the Secrets and ConfigMaps that the
	// workloads use. `Ready` also shows this reason, but stays True.
	// Do: Fix the selector or the labels, and check with `kubectl kick preview`.
	ReasonNothingSelected = "NothingSelected"
	// ReasonPodLabelsOnly (SelectorsMatch): the policy selects some workloads, but misses others that have the labels only on their Pod
	// template.
	// Do: To manage them, add the labels to their own `metadata.labels`.
	ReasonPodLabelsOnly = "PodLabelsOnly"
)

// ConditionScheduleCurrent is False once a one-time window has ended.
const ConditionScheduleCurrent = "ScheduleCurrent"

// Reasons of the condition ScheduleCurrent.
const (
	// ReasonNoWindowOver (ScheduleCurrent): every one-time window (a window with `from` or `until`) is active or in the future.
	// Do: Nothing.
	ReasonNoWindowOver = "NoWindowOver"
	// ReasonWindowOver (ScheduleCurrent): a one-time window has ended.
	// Do: Remove the window, or give it new dates.
	ReasonWindowOver = "WindowOver"
)

// ConditionSecretsFollowed is False on every policy while KICK runs without permission to read Secrets, and absent otherwise.
const ConditionSecretsFollowed = "SecretsFollowed"

// Reasons of a KickPolicy.
const (
	// ReasonSuspended (Policy): `spec.suspend` is true. KICK still records changes, and the policy stays Ready.
	// Do: Set it to false.
	ReasonSuspended = "Suspended"
	// ReasonSelectorInvalid (Policy): a selector or `discovery.reloader` is invalid, so the policy selects no workloads. `SelectorsMatch`
	// also shows this reason.
	// Do: Fix the field that the message names.
	ReasonSelectorInvalid = "SelectorInvalid"
	// ReasonSharedSourcesInvalid (Policy): `restart.sharedSources` or `restart.canaryNamespaces` is invalid. The rest of the policy is in
	// effect, with separate canaries in each namespace.
	// Do: Fix the field that the message names.
	ReasonSharedSourcesInvalid = "SharedSourcesInvalid"
	// ReasonReservedNamespace (Policy): the policy is in the namespace that KICK runs in, where KICK never manages workloads.
	// `SelectorsMatch` also shows this reason.
	// Do: Move the policy and its workloads to another namespace.
	ReasonReservedNamespace = "ReservedNamespace"
)

// Reasons of a KickNotification, beside Succeeded.
const (
	// ReasonSecretMissing (Notification): the Secret that `spec.secretRef` refers to does not exist.
	// Do: Create the Secret, with the label `kick.dev/notification: "true"`.
	ReasonSecretMissing = "SecretMissing"
	// ReasonSecretNotPermitted (Notification): the Secret does not have the label `kick.dev/notification: "true"` and is not allowed in
	// another way, or KICK runs [without permission to read Secrets](restricted.md).
	// Do: Add the label, or set the Helm chart value that the message names.
	ReasonSecretNotPermitted = "SecretNotPermitted"
	// ReasonSecretInvalid (Notification): the Secret does not contain a valid URL, or its headers are malformed.
	// Do: Fix the key of the Secret that the message names.
	ReasonSecretInvalid = "SecretInvalid"
	// ReasonHostNotPermitted (Notification): this installation of KICK is not allowed to send messages to the host in the URL.
	// Do: Ask your KICK administrator to add the host to the Helm chart value `notifications.allowedHosts`.
	ReasonHostNotPermitted = "HostNotPermitted"
	// ReasonDeliveryFailing (Notification): KICK could not deliver a message to the receiver. KICK [retries](notifications.md),
	// and the reason clears when a message is delivered.
	// Do: If the failure persists, check the receiver, the URL and the headers.
	ReasonDeliveryFailing = "DeliveryFailing"
	// ReasonReceiverGone (Notification): the receiver responded that it no longer exists. KICK sends nothing until you change the
	// KickNotification or the content of its Secret.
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

// Waiting reports whether a request in this phase is blocked.
func (p Phase) Waiting() bool {
	switch p {
	case PhaseWaitingForGate, PhaseWaitingForOwner, PhaseWaitingForApplicationSync, PhaseWaitingForRollout:
		return true
	default:
		return false
	}
}
