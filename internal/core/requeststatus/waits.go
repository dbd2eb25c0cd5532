package requeststatus

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Wait is a reason why the gate blocks a restart, with all that follows from that reason. A check of the gate blocks with one of the
// values below. They are declared here because the gate itself reads the stages of other requests, to find canaries.
type Wait struct {
	Phase  v1alpha1.Phase
	Reason string

	stage Stage
	kind  waitKind
}

// waitKind says how a wait ends.
type waitKind int

const (
	// endsSoon: the wait is short, and ends by itself.
	endsSoon waitKind = iota
	// endsEventually: the wait is expected, but may be long.
	endsEventually
	// stallsIfItLasts: the wait usually passes. The request is Stalled once it has waited for StalledAfter.
	stallsIfItLasts
	// needsUserAction: somebody has to fix something. The request is Stalled meanwhile.
	needsUserAction
)

// EndsSoon reports whether the wait soon ends by itself.
func (w Wait) EndsSoon() bool { return w.kind == endsSoon }

// DependsOnHelm reports whether the record of a Helm release can end the wait. A hook can ask for a restart that the owner blocks.
func (w Wait) DependsOnHelm() bool {
	return slices.Contains([]Wait{HelmInProgress, ReleaseFailed, SyncInProgress, OutOfSync}, w)
}

// TimeEnds reports whether a state with this reason ends without anybody's help, as long as no Pod fails.
func TimeEnds(reason string) bool {
	return slices.Contains([]string{
		v1alpha1.ReasonOutsideSchedule, v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonQuietPeriod, v1alpha1.ReasonMinInterval,
		v1alpha1.ReasonConcurrencyLimit, v1alpha1.ReasonRolloutInProgress, v1alpha1.ReasonStamping, v1alpha1.ReasonRollingOut,
		v1alpha1.ReasonSoaking,
	}, reason)
}

// WaitFor returns the wait with the given reason.
func WaitFor(reason string) Wait { return waits[reason] }

// ReleaseWait returns the wait of a request that a release blocks, and false for any other. The status may be nil.
func ReleaseWait(status *v1alpha1.KickRequestStatus) (Wait, bool) {
	if status == nil {
		return Wait{}, false
	}
	found := waits[status.Ready().Reason]
	return found, found == HelmInProgress || found == ReleaseFailed
}

// CanaryWait returns the wait of a request that a canary blocks, and false for any other. The gate may be nil.
func CanaryWait(gate *v1alpha1.Gate) (Wait, bool) {
	if gate == nil {
		return Wait{}, false
	}
	found := waits[gate.Reason]
	return found, slices.Contains([]Wait{AwaitingCanary, AwaitingCopy, CanarySuperseded, CanaryFailed}, found)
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
func newWait(phase v1alpha1.Phase, reason string, stage Stage, kind waitKind) Wait {
	waits[reason] = Wait{phase, reason, stage, kind}
	return waits[reason]
}

// The waits. The comment of each reason gives its meaning.
var (
	PolicySuspended      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPolicySuspended, BlockedByPolicy, endsEventually)
	DryRun               = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDryRun, BlockedByPolicy, endsEventually)
	OutsideSchedule      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule, BlockedByPolicy, endsEventually)
	NeverOpens           = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonNeverOpens, BlockedByPolicy, needsUserAction)
	ScheduleInvalid      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonScheduleInvalid, BlockedByPolicy, needsUserAction)
	MissingSource        = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, BlockedExternally, needsUserAction)
	ConfigurationError   = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConfigurationError, BlockedExternally, needsUserAction)
	HelmInProgress       = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonHelmInProgress, AwaitingHelm, endsSoon)
	ReleaseFailed        = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseFailed, BlockedExternally, needsUserAction)
	ReleaseInProgress    = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseInProgress, BlockedExternally, endsEventually)
	QuietPeriod          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod, InQuietPeriod, endsSoon)
	VersionsKeepChanging = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonVersionsKeepChanging, BlockedExternally, needsUserAction)
	RestartLoop          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonRestartLoop, BlockedExternally, needsUserAction)
	PodsDisagree         = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodsDisagree, BlockedExternally, needsUserAction)
	MinInterval          = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMinInterval, BlockedByPolicy, endsSoon)
	EvictionBlocked      = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked, BlockedExternally, needsUserAction)
	Downtime             = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDowntime, BlockedExternally, needsUserAction)
	DisruptionBudget     = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget, BlockedExternally, endsEventually)
	AwaitingCanary       = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCanary, WaitingForCanary, endsEventually)
	AwaitingCopy         = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCopy, BlockedExternally, endsEventually)
	CanarySuperseded     = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanarySuperseded, WaitingForCanary, needsUserAction)
	CanaryFailed         = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanaryFailed, BlockedExternally, needsUserAction)
	ConcurrencyLimit     = newWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConcurrencyLimit, Queued, endsSoon)

	// RolloutBlocked comes before the gate: the restart is not due yet.
	RolloutBlocked = newWait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutBlocked, AwaitingRollout, needsUserAction)
	// OwnPodsStale never reaches the gate: KICK does not restart the workload.
	OwnPodsStale = newWait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonOwnPodsStale, BlockedExternally, needsUserAction)

	ProviderUnavailable = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProviderUnavailable, BlockedExternally, needsUserAction)
	OwnerUnknown        = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonOwnerUnknown, BlockedExternally, needsUserAction)
	MultipleOwners      = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonMultipleOwners, BlockedExternally, needsUserAction)
	ProjectUnknown      = newWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProjectUnknown, BlockedExternally, needsUserAction)

	OwnerDeleting  = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerDeleting, BlockedExternally, endsEventually)
	OwnerSuspended = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerSuspended, BlockedExternally, endsEventually)
	SyncInProgress = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonSyncInProgress, BlockedExternally, endsSoon)
	OutOfSync      = newWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOutOfSync, BlockedExternally, stallsIfItLasts)
)
