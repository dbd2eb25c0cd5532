package requeststatus

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Wait is a reason why the gate blocks a restart. A check of the gate blocks with one of the
// values below. They are declared here because the gate itself reads the stages of other requests, to find canaries.
type Wait struct {
	Phase  v1alpha1.Phase
	Reason string

	stage Stage
}

// Row says how the wait ends, and what a user can do.
func (w Wait) Row() Row { return rows[w.Reason] }

// EndsSoon reports whether the wait soon ends by itself.
func (w Wait) EndsSoon() bool { return w.Row().length == brief }

// DependsOnHelm reports whether the record of a Helm release can end the wait. A hook can ask for a restart that the owner blocks.
func (w Wait) DependsOnHelm() bool {
	return slices.Contains([]Wait{HelmInProgress, ReleaseFailed, SyncInProgress, OutOfSync}, w)
}

// IsRelease reports whether the wait is one of those for Helm. An Argo Rollout can have ReleaseFailed too.
func (w Wait) IsRelease() bool { return w == HelmInProgress || w == ReleaseFailed }

// IsCanary reports whether the wait is for a canary.
func (w Wait) IsCanary() bool {
	return slices.Contains([]Wait{AwaitingCanary, AwaitingCopy, CanarySuperseded, CanaryFailed}, w)
}

// WaitFor returns the wait with the given reason.
func WaitFor(reason string) Wait { return waits[reason] }

// ReleaseWait returns the wait of a request that a release blocks, and false for any other. The status may be nil.
func ReleaseWait(status *v1alpha1.KickRequestStatus) (Wait, bool) {
	if status == nil {
		return Wait{}, false
	}
	found := waits[status.Ready().Reason]
	return found, found.IsRelease()
}

// CanaryWait returns the wait of a request that a canary blocks, and false for any other. The gate may be nil.
func CanaryWait(gate *v1alpha1.Gate) (Wait, bool) {
	if gate == nil {
		return Wait{}, false
	}
	found := waits[gate.Reason]
	return found, found.IsCanary()
}

// AwaitsUnfinishedRelease reports whether a request waits because its change is part of a release that has failed or is not promoted.
// kubectl kick restart ends this wait, and a redirected restart does not.
func AwaitsUnfinishedRelease(status *v1alpha1.KickRequestStatus) bool {
	reason := status.Ready().Reason
	return reason == v1alpha1.ReasonReleaseFailed || reason == v1alpha1.ReasonReleaseInProgress
}

// waits finds a wait by the reason in a status.
var waits = map[string]Wait{}

// newWait returns a wait, and adds it to waits.
func newWait(phase v1alpha1.Phase, reason string, stage Stage) Wait {
	waits[reason] = Wait{phase, reason, stage}
	return waits[reason]
}

// The waits. The comment of each reason gives its meaning.
var (
	PolicySuspended      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPolicySuspended, BlockedByPolicy)
	DryRun               = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDryRun, BlockedByPolicy)
	OutsideSchedule      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule, BlockedByPolicy)
	NeverOpens           = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonNeverOpens, BlockedByPolicy)
	ScheduleInvalid      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonScheduleInvalid, BlockedByPolicy)
	MissingSource        = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, BlockedExternally)
	ConfigurationError   = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConfigurationError, BlockedExternally)
	HelmInProgress       = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonHelmInProgress, AwaitingHelm)
	ReleaseFailed        = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseFailed, BlockedExternally)
	ReleaseInProgress    = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseInProgress, BlockedExternally)
	QuietPeriod          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod, InQuietPeriod)
	VersionsKeepChanging = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonVersionsKeepChanging, BlockedExternally)
	RestartLoop          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonRestartLoop, BlockedExternally)
	PodsDisagree         = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodsDisagree, BlockedExternally)
	MinInterval          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMinInterval, BlockedByPolicy)
	EvictionBlocked      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked, BlockedExternally)
	Downtime             = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDowntime, BlockedExternally)
	PodSecurity          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodSecurity, BlockedExternally)
	DisruptionBudget     = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget, BlockedExternally)
	AwaitingCanary       = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCanary, WaitingForCanary)
	AwaitingCopy         = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCopy, BlockedExternally)
	CanarySuperseded     = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanarySuperseded, WaitingForCanary)
	CanaryFailed         = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanaryFailed, BlockedExternally)
	ConcurrencyLimit     = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConcurrencyLimit, Queued)

	// RolloutBlocked comes before the gate: the restart is not due yet.
	RolloutBlocked = newWait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutBlocked, AwaitingRollout)
	// OwnPodsStale never reaches the gate: KICK does not restart the workload.
	OwnPodsStale = newWait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonOwnPodsStale, BlockedExternally)

	ProviderUnavailable = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProviderUnavailable, BlockedExternally)
	OwnerUnknown        = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonOwnerUnknown, BlockedExternally)
	MultipleOwners      = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonMultipleOwners, BlockedExternally)
	ProjectUnknown      = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProjectUnknown, BlockedExternally)

	OwnerDeleting  = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerDeleting, BlockedExternally)
	OwnerSuspended = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerSuspended, BlockedExternally)
	SyncInProgress = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonSyncInProgress, BlockedExternally)
	OutOfSync      = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOutOfSync, BlockedExternally)
)
