package assess

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// A long rollout is not a failed rollout: a DaemonSet takes longer in a larger cluster. A rollout is stuck only after a whole deadline
// without progress.

const (
	// maxDiagnoseAfter is the longest time without progress before KICK looks for the cause.
	maxDiagnoseAfter = time.Minute
	// minObservationTime is how long KICK watches an unknown rollout before calling it stuck. The rollout may have just begun.
	minObservationTime = 10 * time.Second
	// notObservedRecheckInterval is the pause while the workload controller has yet to see the template.
	notObservedRecheckInterval = time.Minute
)

// Progress says how far an incomplete rollout has come.
type Progress struct {
	// Record is what the request is to remember, nil for nothing.
	Record *v1alpha1.Progress
	// Tracked is true once the steps of the rollout count.
	Tracked bool
	// Minor is true if the record is not worth a write of its own, because the last one is less than a quarter of the deadline old.
	Minor bool
}

// progressCheck says whether an incomplete rollout moves.
type progressCheck struct {
	Progress
	// needsDiagnosis is true if the rollout stands still and the obstacle has yet to be supplied.
	needsDiagnosis bool
	// stuck is true after a whole deadline without progress. again is when to look again.
	stuck     bool
	recheckAt time.Time
}

// checkProgress measures the current rollout. If no progress is on record, firstStep estimates the time of the last step.
func checkProgress(s *input, estimateLastProgress func(*input) time.Time) progressCheck {
	known := s.Progress.Record
	revision := s.facts.Revision
	p := progressCheck{Progress: Progress{Record: known, Tracked: true}}
	if revision == nil {
		p.recheckAt = s.now.Add(notObservedRecheckInterval)
		return p
	}
	onRecord := known != nil && known.Revision == revision.Name
	switch {
	case !onRecord:
		p.Record = newProgressRecord(revision.Name, s.Rollout.Progress, estimateLastProgress(s))
	case s.Rollout.Progress.AdvancedSince(countsOf(known)): // A Pod that is lost or unready and then comes back is no progress.
		p.Record = newProgressRecord(revision.Name, s.Rollout.Progress.Max(countsOf(known)), progressTimeAfter(s, known.MadeAt.Time))
		p.Minor = true
	}
	if p.recheckAt = p.Record.MadeAt.Add(s.diagnoseAfter()); !s.now.Before(p.recheckAt) {
		p = checkStalledProgress(s, p)
	}
	if !onRecord || !s.now.Before(known.MadeAt.Add(s.facts.Policy.RolloutDeadline()/4)) {
		p.Minor = false
	}
	return p
}

// diagnoseAfter is the time without progress after which KICK looks for the cause.
func (s *input) diagnoseAfter() time.Duration {
	return min(maxDiagnoseAfter, s.facts.Policy.RolloutDeadline()/2)
}

// checkStalledProgress measures a rollout whose counts have not moved for a while. Its Pods may show steps that the counts hide.
func checkStalledProgress(s *input, p progressCheck) progressCheck {
	if !s.facts.Diagnosis.Checked {
		return progressCheck{needsDiagnosis: true}
	}
	pods := s.facts.PodSummary
	deadline := s.facts.Policy.RolloutDeadline()
	record := *p.Record
	p.Record = &record
	if pods.Ready > record.Available {
		record.Available = pods.Ready
		record.MadeAt = metav1.NewMicroTime(timeutil.LatestNotInFuture(s.now, record.MadeAt.Time, pods.ProgressedAt))
	}
	if s.now.Before(pods.GracePeriodEnd) { // An old Pod shuts down. The next look comes well before the deadline, which begins anew.
		record.MadeAt = metav1.NewMicroTime(s.now)
		p.Minor = true
		p.recheckAt = s.now.Add(deadline / 2)
		return p
	}
	if pods.GracePeriodEnd.After(record.MadeAt.Time) { // The Pod takes this timestamp along when it goes.
		record.MadeAt = metav1.NewMicroTime(pods.GracePeriodEnd)
	}
	end := timeutil.LatestNotInFuture(s.now, record.MadeAt.Time).Add(deadline)
	// What stands in the way may change.
	p.stuck = !s.now.Before(end)
	p.recheckAt = s.now.Add(deadline / 3)
	if end.Before(p.recheckAt) {
		p.recheckAt = end
	}
	return p
}

func newProgressRecord(revision string, counts rollout.Progress, at time.Time) *v1alpha1.Progress {
	return &v1alpha1.Progress{
		Revision: revision, MadeAt: metav1.NewMicroTime(at),
		Replaced: counts.Updated, Available: counts.Available, Remaining: counts.Remaining,
	}
}

func countsOf(known *v1alpha1.Progress) rollout.Progress {
	return rollout.Progress{Updated: known.Replaced, Available: known.Available, Remaining: known.Remaining}
}

// progressTimeAfter returns the time of a step that was made after another and is not on record. A look may come long after the step.
func progressTimeAfter(s *input, after time.Time) time.Time {
	if s.facts.ProgressedAt.IsZero() {
		return s.now
	}
	if s.Rollout.ProgressFromPods { // The counts of an Argo Rollout come from its Pods, which may be ahead of its status.
		for _, pod := range s.facts.Pods {
			after = timeutil.Latest(after, pod.CreatedAt)
		}
	}
	return timeutil.LatestNotInFuture(s.now, after, s.facts.ProgressedAt)
}

// ownProgressTime estimates the last step of KICK's own restart.
func ownProgressTime(s *input) time.Time {
	if known := s.Progress.Record; known != nil && !known.MadeAt.Before(&s.Restart.StartedAt) {
		return s.now // Somebody has changed the template since the last look. After a rollback, the age of its revision does not show that.
	}
	startedAt := timeutil.LatestNotInFuture(s.now, s.Restart.StartedAt.Time, s.facts.Revision.CreatedAt)
	if s.Rollout.Progress.Updated > 0 {
		return progressTimeAfter(s, startedAt)
	}
	return startedAt
}

// otherProgressTime estimates the last step of somebody else's rollout when KICK first sees it. That rollout may have been stuck for days.
func otherProgressTime(s *input) time.Time {
	if s.wasPaused() {
		return s.now // It has just been resumed.
	}
	deadline := s.facts.Policy.RolloutDeadline()
	watched := s.now.Add(min(minObservationTime, deadline/2) - deadline)
	createdAt := timeutil.LatestNotInFuture(s.now, s.facts.CreatedAt, s.facts.Revision.CreatedAt)
	return timeutil.LatestNotInFuture(s.now, createdAt, s.facts.PodSummary.ProgressedAt, watched)
}
