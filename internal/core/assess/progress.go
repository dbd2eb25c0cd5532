package assess

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// A long rollout is not a failed rollout: a DaemonSet takes longer in a larger cluster. A rollout is stuck only after a whole deadline
// without progress.

const (
	// stillness is the longest time without progress before KICK looks for the cause.
	stillness = time.Minute
	// shortestWatch is how long KICK watches an unknown rollout before calling it stuck. The rollout may have just begun.
	shortestWatch = 10 * time.Second
	// recheckUnseen is the pause while the workload controller has yet to see the template.
	recheckUnseen = time.Minute
)

// Progress says how far an incomplete rollout has come.
type Progress struct {
	// Record is what the request is to remember, nil for nothing.
	Record *v1alpha1.Progress
	// Followed is true once the steps of the rollout count.
	Followed bool
	// Minor is true if the record is not worth a write of its own, because the last one is less than a quarter of the deadline old.
	Minor bool
}

// pace says whether an incomplete rollout moves.
type pace struct {
	Progress
	// unexplained is true if the rollout stands still and the obstacle has yet to be supplied.
	unexplained bool
	// stuck is true after a whole deadline without progress. again is when to look again.
	stuck bool
	again time.Time
}

// paceOf measures the current rollout. If no progress is on record, firstStep estimates the time of the last step.
func paceOf(s *subject, firstStep func(*subject) time.Time) pace {
	known, revision := s.Progress.Record, s.facts.Revision
	p := pace{Progress: Progress{Record: known, Followed: true}}
	if revision == nil {
		p.again = s.now.Add(recheckUnseen)
		return p
	}
	onRecord := known != nil && known.Revision == revision.Name
	switch {
	case !onRecord:
		p.Record = recordOf(revision.Name, s.Rollout.Progress, firstStep(s))
	case s.Rollout.Progress.Beyond(countsOf(known)): // A Pod that is lost or unready and then comes back is no progress.
		p.Record = recordOf(revision.Name, s.Rollout.Progress.Furthest(countsOf(known)), stepAfter(s, known.MadeAt.Time))
		p.Minor = true
	}
	if p.again = p.Record.MadeAt.Add(s.patience()); !s.now.Before(p.again) {
		p = standingStill(s, p)
	}
	if !onRecord || !s.now.Before(known.MadeAt.Add(s.facts.Scope.RolloutDeadline()/4)) {
		p.Minor = false
	}
	return p
}

// patience is the time without progress after which KICK looks for the cause.
func (s *subject) patience() time.Duration { return min(stillness, s.facts.Scope.RolloutDeadline()/2) }

// standingStill measures a rollout whose counts have not moved for a while. Its Pods may show steps that the counts hide.
func standingStill(s *subject, p pace) pace {
	if !s.facts.Obstacle.Asked {
		return pace{unexplained: true}
	}
	pods, deadline, record := s.facts.Stragglers, s.facts.Scope.RolloutDeadline(), *p.Record
	p.Record = &record
	if pods.Ready > record.Available {
		record.Available, record.MadeAt = pods.Ready, metav1.NewMicroTime(instant.Plausible(s.now, record.MadeAt.Time, pods.MovedAt))
	}
	if s.now.Before(pods.LeaveBy) { // An old Pod shuts down. The next look comes well before the deadline, which begins anew.
		record.MadeAt, p.Minor, p.again = metav1.NewMicroTime(s.now), true, s.now.Add(deadline/2)
		return p
	}
	if pods.LeaveBy.After(record.MadeAt.Time) { // The Pod takes this timestamp along when it goes.
		record.MadeAt = metav1.NewMicroTime(pods.LeaveBy)
	}
	end := instant.Plausible(s.now, record.MadeAt.Time).Add(deadline)
	p.stuck, p.again = !s.now.Before(end), s.now.Add(deadline/3) // What stands in the way may change.
	if end.Before(p.again) {
		p.again = end
	}
	return p
}

func recordOf(revision string, counts rollout.Progress, at time.Time) *v1alpha1.Progress {
	return &v1alpha1.Progress{
		Revision: revision, MadeAt: metav1.NewMicroTime(at),
		Replaced: counts.Replaced, Available: counts.Available, Remaining: counts.Remaining,
	}
}

func countsOf(known *v1alpha1.Progress) rollout.Progress {
	return rollout.Progress{Replaced: known.Replaced, Available: known.Available, Remaining: known.Remaining}
}

// stepAfter returns the time of a step that was made after another and is not on record. A look may come long after the step.
func stepAfter(s *subject, after time.Time) time.Time {
	if s.facts.ProgressedAt.IsZero() {
		return s.now
	}
	if s.Rollout.Evicts { // The counts of an Argo Rollout come from its Pods, which may be ahead of its status.
		for _, pod := range s.facts.Pods {
			after = instant.Latest(after, pod.CreatedAt)
		}
	}
	return instant.Plausible(s.now, after, s.facts.ProgressedAt)
}

// ownStep estimates the last step of KICK's own restart.
func ownStep(s *subject) time.Time {
	if known := s.Progress.Record; known != nil && !known.MadeAt.Before(&s.Restart.StartedAt) {
		return s.now // Somebody has changed the template since the last look. After a rollback, the age of its revision does not show that.
	}
	began := instant.Plausible(s.now, s.Restart.StartedAt.Time, s.facts.Revision.CreatedAt)
	if s.Rollout.Progress.Replaced > 0 {
		return stepAfter(s, began)
	}
	return began
}

// otherStep estimates the last step of somebody else's rollout when KICK first sees it. That rollout may have been stuck for days.
func otherStep(s *subject) time.Time {
	if s.wasPaused() {
		return s.now // It has just been resumed.
	}
	deadline := s.facts.Scope.RolloutDeadline()
	watched := s.now.Add(min(shortestWatch, deadline/2) - deadline)
	made := instant.Plausible(s.now, s.facts.CreatedAt, s.facts.Revision.CreatedAt)
	return instant.Plausible(s.now, made, s.facts.Stragglers.MovedAt, watched)
}
