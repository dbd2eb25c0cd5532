// Package progress answers whether a rollout moves: when it last made progress, whether it is stuck, what its new Pods show, and whether
// a canary's soak is over. Rollout has the rules for progress, and Readiness those for Pods that are not ready. The package takes plain
// values. It knows nothing of policies, and package assess decides what follows from its answers.
package progress

import (
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Rollout is the rollout of one workload at one moment.
type Rollout struct {
	// State is what the workload's status reports.
	State rollout.State
	// Snapshot holds the Pods and the current revision.
	freshness.Snapshot
	// PodSummary describes the Pods while the rollout is incomplete.
	PodSummary rollout.PodSummary
	// Diagnosed is true once KICK has looked for the cause of a delay, in the events and in the nodes of unready Pods.
	Diagnosed bool
	// Live is true for the last check before a restart.
	Live bool
	// WorkloadCreatedAt is when the workload was created.
	WorkloadCreatedAt time.Time
	// ProgressedAt is when the watch last showed better counts in the status. It is zero if unknown.
	ProgressedAt time.Time
	// Deadline is how long the rollout may make no progress (the policy's rolloutDeadline).
	Deadline time.Duration
	Now      time.Time

	// knownStartupTime keeps the result of startupTime, which looks at every Pod and is asked for every Pod.
	knownStartupTime time.Duration
}

// Failed reports whether the workload's controller has given up on the current revision.
func (r *Rollout) Failed() bool { return r.State.FailedOn(r.Revision) }

// MaxDiagnoseAfter is the longest time without progress before KICK looks for the cause.
const MaxDiagnoseAfter = time.Minute

// diagnoseAfter is the time without progress after which KICK looks for the cause.
func (r *Rollout) diagnoseAfter() time.Duration { return min(MaxDiagnoseAfter, r.Deadline/2) }
