package stored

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
	ends  ending
}

// ending says how a wait ends.
type ending int

const (
	// soon: the wait is short, and ends by itself.
	soon ending = iota
	// eventually: the wait is expected, but may be long.
	eventually
	// byPerson: somebody has to fix something. The request is Stalled meanwhile.
	byPerson
)

// Brief reports whether the wait soon ends by itself.
func (w Wait) Brief() bool { return w.ends == soon }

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

func wait(phase v1alpha1.Phase, reason string, stage Stage, ends ending) Wait {
	waits[reason] = Wait{phase, reason, stage, ends}
	return waits[reason]
}

// The waits. The comment of each reason gives its meaning.
var (
	PolicySuspended      = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPolicySuspended, Held, eventually)
	DryRun               = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDryRun, Held, eventually)
	OutsideSchedule      = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule, Held, eventually)
	NeverOpens           = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonNeverOpens, Held, byPerson)
	ScheduleInvalid      = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonScheduleInvalid, Held, byPerson)
	MissingSource        = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, Blocked, byPerson)
	ConfigurationError   = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConfigurationError, Blocked, byPerson)
	HelmInProgress       = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonHelmInProgress, AwaitingHelm, soon)
	ReleaseFailed        = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseFailed, Blocked, byPerson)
	ReleaseInProgress    = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonReleaseInProgress, Blocked, eventually)
	QuietPeriod          = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonQuietPeriod, Collecting, soon)
	VersionsKeepChanging = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonVersionsKeepChanging, Blocked, byPerson)
	RestartLoop          = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonRestartLoop, Blocked, byPerson)
	PodsDisagree         = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonPodsDisagree, Blocked, byPerson)
	MinInterval          = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMinInterval, Held, soon)
	EvictionBlocked      = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonEvictionBlocked, Blocked, byPerson)
	Downtime             = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDowntime, Blocked, byPerson)
	DisruptionBudget     = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonDisruptionBudget, Blocked, eventually)
	AwaitingCanary       = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCanary, Following, eventually)
	AwaitingCopy         = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonAwaitingCopy, Blocked, eventually)
	CanaryFailed         = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonCanaryFailed, Blocked, byPerson)
	ConcurrencyLimit     = wait(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonConcurrencyLimit, Queued, soon)

	// RolloutBlocked comes before the gate: the restart is not due yet.
	RolloutBlocked = wait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutBlocked, AwaitingRollout, byPerson)
	// OwnPodsStale never reaches the gate: KICK does not restart the workload.
	OwnPodsStale = wait(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonOwnPodsStale, Blocked, byPerson)

	ProviderUnavailable = wait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProviderUnavailable, Blocked, byPerson)
	OwnerUnknown        = wait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonOwnerUnknown, Blocked, byPerson)
	MultipleOwners      = wait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonMultipleOwners, Blocked, byPerson)
	ProjectUnknown      = wait(v1alpha1.PhaseWaitingForOwner, v1alpha1.ReasonProjectUnknown, Blocked, byPerson)

	OwnerDeleting  = wait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerDeleting, Blocked, eventually)
	OwnerSuspended = wait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOwnerSuspended, Blocked, eventually)
	SyncInProgress = wait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonSyncInProgress, Blocked, soon)
	OutOfSync      = wait(v1alpha1.PhaseWaitingForApplicationSync, v1alpha1.ReasonOutOfSync, Blocked, eventually)
)
