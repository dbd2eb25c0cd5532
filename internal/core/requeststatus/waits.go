package requeststatus

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Wait is a reason why the gate blocks a restart, with all that follows from that reason. A link of the gate blocks with one of the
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
	// needsUserAction: somebody has to fix something. The request is Stalled meanwhile.
	needsUserAction
)

// EndsSoon reports whether the wait soon ends by itself.
func (w Wait) EndsSoon() bool { return w.kind == endsSoon }

// WaitFor returns the wait with some reason.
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
	return found, slices.Contains([]Wait{AwaitingCanary, AwaitingCopy, CanaryFailed}, found)
}

// waits finds a wait by the reason in a status.
var waits = map[string]Wait{}

func registerWait(phase v1alpha1.Phase, reason string, stage Stage, kind waitKind) Wait {
	waits[reason] = Wait{phase, reason, stage, kind}
	return waits[reason]
}

// The waits. The comment of each reason gives its meaning.
var (
	PolicySuspended      = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPolicySuspended, BlockedByPolicy, endsEventually)
	DryRun               = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDryRun, BlockedByPolicy, endsEventually)
	OutsideSchedule      = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule, BlockedByPolicy, endsEventually)
	NeverOpens           = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonNeverOpens, BlockedByPolicy, needsUserAction)
	ScheduleInvalid      = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonScheduleInvalid, BlockedByPolicy, needsUserAction)
	MissingSource        = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, BlockedExternally, needsUserAction)
	ConfigurationError   = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConfigurationError, BlockedExternally, needsUserAction)
	HelmInProgress       = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonHelmInProgress, AwaitingHelm, endsSoon)
	ReleaseFailed        = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseFailed, BlockedExternally, needsUserAction)
	ReleaseInProgress    = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseInProgress, BlockedExternally, endsEventually)
	QuietPeriod          = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod, InQuietPeriod, endsSoon)
	VersionsKeepChanging = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonVersionsKeepChanging, BlockedExternally, needsUserAction)
	RestartLoop          = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonRestartLoop, BlockedExternally, needsUserAction)
	PodsDisagree         = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodsDisagree, BlockedExternally, needsUserAction)
	MinInterval          = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMinInterval, BlockedByPolicy, endsSoon)
	EvictionBlocked      = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked, BlockedExternally, needsUserAction)
	Downtime             = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDowntime, BlockedExternally, needsUserAction)
	DisruptionBudget     = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget, BlockedExternally, endsEventually)
	AwaitingCanary       = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCanary, WaitingForCanary, endsEventually)
	AwaitingCopy         = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCopy, BlockedExternally, endsEventually)
	CanaryFailed         = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanaryFailed, BlockedExternally, needsUserAction)
	ConcurrencyLimit     = registerWait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConcurrencyLimit, Queued, endsSoon)

	// RolloutBlocked comes before the gate: the restart is not due yet.
	RolloutBlocked = registerWait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutBlocked, AwaitingRollout, needsUserAction)
	// OwnPodsStale never reaches the gate: KICK does not restart the workload.
	OwnPodsStale = registerWait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonOwnPodsStale, BlockedExternally, needsUserAction)

	ProviderUnavailable = registerWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProviderUnavailable, BlockedExternally, needsUserAction)
	OwnerUnknown        = registerWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonOwnerUnknown, BlockedExternally, needsUserAction)
	MultipleOwners      = registerWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonMultipleOwners, BlockedExternally, needsUserAction)
	ProjectUnknown      = registerWait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProjectUnknown, BlockedExternally, needsUserAction)

	OwnerDeleting  = registerWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerDeleting, BlockedExternally, endsEventually)
	OwnerSuspended = registerWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerSuspended, BlockedExternally, endsEventually)
	SyncInProgress = registerWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonSyncInProgress, BlockedExternally, endsSoon)
	OutOfSync      = registerWait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOutOfSync, BlockedExternally, endsEventually)
)
