// Package stored reads the status of a KickRequest. It is the only place that turns phases and reasons back into meaning.
package stored

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Stage is the state in which the last decision left a request.
type Stage int

// The stages. Their order groups them: not yet waiting, waiting, executing, ended.
const (
	// New: no decision is on record.
	New Stage = iota
	// Reading: the request waits for KICK to read a source.
	Reading

	// Collecting: the quiet period runs.
	Collecting
	// Queued: the restart waits for a slot.
	Queued
	// Following: the restart waits for a canary.
	Following
	// AwaitingHelm: Helm works on the release of the workload.
	AwaitingHelm
	// Held: a policy holds the restart, by its state, its schedule or its interval.
	Held
	// Blocked: something outside the policies holds the restart, perhaps for hours.
	Blocked
	// AwaitingRollout: another rollout has to end first.
	AwaitingRollout
	// AwaitingResume: the Deployment is paused.
	AwaitingResume

	// Stamping: the stamp is decided, or is due again.
	Stamping
	// Refused: the API server refuses the stamp.
	Refused
	// RollingOut: the workload controller replaces the Pods.
	RollingOut
	// Draining: the new Pods have taken over, and old ones shut down.
	Draining
	// PausedMidway: the Deployment was paused with the stamp on its template.
	PausedMidway
	// AwaitingReplacement: somebody has to delete the old Pods.
	AwaitingReplacement

	// Succeeded: the restart is complete.
	Succeeded
	// Unneeded: the request ended without a restart.
	Unneeded
	// Failed: the restart did not complete.
	Failed
)

var (
	byPhase = map[v1alpha1.Phase]Stage{
		v1alpha1.PhasePending:                   Reading,
		v1alpha1.PhaseWaitingForGate:            Held,
		v1alpha1.PhaseWaitingForOwner:           Blocked,
		v1alpha1.PhaseWaitingForApplicationSync: Blocked,
		v1alpha1.PhaseWaitingForRollout:         AwaitingRollout,
		v1alpha1.PhaseExecuting:                 Stamping,
		v1alpha1.PhaseSucceeded:                 Succeeded,
		v1alpha1.PhaseNoLongerRequired:          Unneeded,
		v1alpha1.PhaseFailed:                    Failed,
	}
	// byReason refines the stage of a phase.
	byReason = map[Stage]map[string]Stage{
		Held: {
			v1alpha1.ReasonQuietPeriod:        Collecting,
			v1alpha1.ReasonConcurrencyLimit:   Queued,
			v1alpha1.ReasonAwaitingCanary:     Following,
			v1alpha1.ReasonHelmInProgress:     AwaitingHelm,
			v1alpha1.ReasonMissingSource:      Blocked,
			v1alpha1.ReasonDisruptionBudget:   Blocked,
			v1alpha1.ReasonDowntime:           Blocked,
			v1alpha1.ReasonEvictionBlocked:    Blocked,
			v1alpha1.ReasonCanaryFailed:       Blocked,
			v1alpha1.ReasonConfigurationError: Blocked,

			v1alpha1.ReasonVersionsKeepChanging: Blocked,
		},
		AwaitingRollout: {v1alpha1.ReasonPaused: AwaitingResume},
		Stamping: {
			v1alpha1.ReasonRestartDenied:             Refused,
			v1alpha1.ReasonRollingOut:                RollingOut,
			v1alpha1.ReasonPaused:                    PausedMidway,
			v1alpha1.ReasonAwaitingManualReplacement: AwaitingReplacement,
		},
	}
)

// StageOf reads the stage of a request.
func StageOf(status *v1alpha1.KickRequestStatus) Stage {
	stage := byPhase[status.Phase]
	if refined, found := byReason[stage][status.Ready().Reason]; found {
		stage = refined
	}
	if stage == RollingOut && status.CurrentRollout != nil && status.CurrentRollout.ReplacedAt != nil {
		return Draining
	}
	return stage
}

// Waiting reports whether the restart is held back.
func (s Stage) Waiting() bool { return s >= Collecting && s <= AwaitingResume }

// Delayed reports whether the restart is held back by more than the quiet period.
func (s Stage) Delayed() bool { return s.Waiting() && s != Collecting }

// Executing reports whether the request follows a restart of its own.
func (s Stage) Executing() bool { return s >= Stamping && s <= AwaitingReplacement }

// Ended reports whether only a new change opens the request again.
func (s Stage) Ended() bool { return s >= Succeeded }

// Restarting reports whether a request counts against the limits on concurrent restarts: from its stamp until the last old Pod is
// gone, unless it waits for a person.
func Restarting(status *v1alpha1.KickRequestStatus) bool {
	stage := StageOf(status)
	return stage == Stamping || stage == RollingOut || stage == Draining
}

// TemplateOnly reports whether a request has ended because another workload runs the template of its target.
func TemplateOnly(status *v1alpha1.KickRequestStatus) bool {
	return status.Ready().Reason == v1alpha1.ReasonTemplateOnly
}

// TimeOf returns the time that a stamp names, the zero time for any other text.
func TimeOf(stamp string) time.Time {
	at, _ := time.Parse(time.RFC3339Nano, stamp)
	return at
}
