package assess

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Known limit: if KICK crashes after setting the annotation and before updating the KickRequest, and you roll the workload back, the next
// leader sets the same annotation again.

const (
	// MaxAttempts is how often a stamp that somebody removes is issued again.
	MaxAttempts = 3
	// removalBackoff is the delay before a removed stamp is issued again. It triples with each attempt.
	removalBackoff = 10 * time.Second
	// reactionTime is how long a person needs at least to see that running Pods are wrong, and to undo the restart.
	reactionTime = 30 * time.Second
)

// assessRemovedStamp assesses a restart whose stamp somebody has removed. Unless that may have been an undo, KICK restarts again. Its
// backoff grows with each attempt, and there is none after the last attempt.
func assessRemovedStamp(in *input) Assessment {
	restoresOldPods := !in.facts.Rollout.RestartsByEviction
	if mayBeUndo(in) && restoresOldPods && len(in.UncoveredChanges) == 0 {
		return assessRollback(in)
	}
	backoff := removalBackoff
	for range in.Restart.Attempts {
		backoff *= 3
	}
	if next := in.Restart.StartedAt.Add(backoff); in.Restart.Attempts < MaxAttempts && in.now.Before(next) {
		return in.withStampIssued().until(StampRemoved, next)
	}
	return assessWithoutOwnRollout(in.withStampIssued())
}

// assessRollback assesses a restart whose stamp a user has removed. That was a rollback unless the new template delivers the change.
func assessRollback(in *input) Assessment {
	missed := in.RequiredResults().NotInPods()
	switch {
	case in.facts.Revision == nil && in.facts.Rollout.Paused:
		return assessWithoutOwnRollout(in) // A new template has no revision before the Deployment is resumed.
	case in.facts.Revision == nil:
		return assessInProgress(in) // The workload's controller has not observed the template yet, which may be new.
	case len(missed.NotInTemplate()) > 0:
		return in.is(RolledBack)
	default:
		return assessWithoutOwnRollout(in)
	}
}

// mayBeUndo reports whether a person may have removed the stamp to stop the restart. Pods can be ready and still be wrong, so only evidence
// rules that out.
func mayBeUndo(in *input) bool {
	duringRollout := in.Stage == requeststatus.RollingOut || in.Stage == requeststatus.PausedDuringRollout
	hadTimeToReact := !in.now.Before(in.Restart.StartedAt.Add(reactionTime))
	hadCause := hadTimeToReact || slices.ContainsFunc(in.facts.Pods, func(pod freshness.Pod) bool {
		return pod.Crashing && !pod.CreatedAt.Before(in.Restart.StartedAt.Truncate(time.Second))
	})
	return in.Stamp == Removed && duringRollout && hadCause && !scaledByRemover(in)
}

// scaledByRemover reports whether a deployment tool has changed the replicas in the write that removed the stamp. An undo changes
// only the template. A person can restore the replicas too with helm or kubectl, so their writes prove nothing.
func scaledByRemover(in *input) bool {
	seen := in.Restart.LastSeen
	if seen == nil || in.facts.Generation != seen.Generation+1 || in.facts.Rollout.Replicas == seen.Replicas {
		return false
	}
	return slices.ContainsFunc(in.facts.Writes, func(write rollout.ManagerWrite) bool {
		canUndo := helm.IsManager(write.Manager) || strings.HasPrefix(write.Manager, "kubectl")
		return write.OwnsReplicas && write.At.After(in.Restart.StartedAt.Time) && !canUndo
	})
}

// withSpecSeen records the spec of a workload that has the stamp on its template.
func (in input) withSpecSeen() *input {
	restart := *in.Restart
	restart.LastSeen = &v1alpha1.SpecVersion{Generation: in.facts.Generation, Replicas: in.facts.Rollout.Replicas}
	in.Restart = &restart
	return &in
}
