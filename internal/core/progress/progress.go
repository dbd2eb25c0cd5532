package progress

import (
	"cmp"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Known limit: rolloutDeadline can expire early, because a deleted Pod leaves no timestamp behind. If KICK did not see an old Pod shut
// down, the deadline counts from that Pod's deletion, or from the last new Pod if KICK was not yet counting old Pods. The deadline can also
// expire early if a new Pod existed or was ready only for a while, and the leader did not see that.

// A long rollout is not a failed rollout: a DaemonSet takes longer in a larger cluster. A rollout is stuck only after a whole rollout
// deadline without progress.

// minObservationTime is how long KICK watches an unknown rollout before calling it stuck. The rollout may have just begun.
const minObservationTime = 10 * time.Second

// Update is the progress that a request is to store.
type Update struct {
	// Record is the new status.progress, nil for none.
	Record *v1alpha1.Progress
	// Tracked is true once the steps of the rollout count.
	Tracked bool
	// Minor is true if Record is not worth a status write of its own, because the stored record is less than a quarter of the deadline old.
	Minor bool
}

// Result says whether an incomplete rollout moves.
type Result struct {
	Update
	// NeedsDiagnosis is true if the counts have stopped moving, and the rollout is not Diagnosed. The other fields are empty then.
	NeedsDiagnosis bool
	// Stuck is true after a whole deadline without progress.
	Stuck bool
	// RecheckAt is when the result may change although nothing happens.
	RecheckAt time.Time
}

// CheckOwn checks the rollout of KICK's own restart, which began at startedAt. The stored record is nil if there is none.
func (r *Rollout) CheckOwn(stored *v1alpha1.Progress, startedAt time.Time) Result {
	dueAt := timeutil.Latest(startedAt, r.Now.Add(-r.diagnoseAfter()/2)) // The template may have changed again just now.
	result := r.check(stored, dueAt, func() time.Time {
		if stored != nil && !stored.MadeAt.Time.Before(startedAt) {
			// Somebody has changed the template since the last check. After a rollback, the age of the revision does not show that.
			return r.Now
		}
		began := timeutil.LatestNotInFuture(r.Now, startedAt, r.Revision.CreatedAt)
		if r.State.Progress.Updated > 0 {
			return r.progressTimeAfter(began)
		}
		return began
	})
	result.Minor = result.Minor && r.replacedAll(stored) == r.replacedAll(result.Record) // Turnover counts from the last replacement.
	return result
}

// CheckOther checks somebody else's rollout, which may have been stuck for days when KICK first sees it.
func (r *Rollout) CheckOther(stored *v1alpha1.Progress, justResumed bool) Result {
	// The age of a reused revision does not show when the rollback began.
	reused := r.Revision != nil && r.Revision.Reused
	beginsNow := justResumed || reused
	result := r.check(stored, r.Now, func() time.Time {
		if beginsNow {
			return r.Now
		}
		leavesTimeToObserve := r.Now.Add(min(minObservationTime, r.Deadline/2) - r.Deadline)
		createdAt := timeutil.LatestNotInFuture(r.Now, r.WorkloadCreatedAt, r.Revision.CreatedAt)
		return timeutil.LatestNotInFuture(r.Now, createdAt, r.PodSummary.ProgressedAt, leavesTimeToObserve)
	})
	if stored == nil || stored.Revision != "" || beginsNow || result.NeedsDiagnosis {
		return result
	}
	// A deploy that KICK saw before its revision existed is likely to end soon, and the next check can estimate its progress again.
	if storeAt := stored.MadeAt.Add(r.diagnoseAfter() / 2); r.Now.Before(storeAt) && r.Revision != nil && !r.Stalled(result.Record) {
		result.Minor = true
		result.RecheckAt = timeutil.Earliest(result.RecheckAt, storeAt)
	}
	return result
}

// LastStep adds the step that completed a rollout to the stored record, if there is one. The rollout is incomplete again if a Pod crashes
// during the soak time or while old Pods terminate, and its deadline then counts from that step.
func (r *Rollout) LastStep(stored *v1alpha1.Progress) Update {
	counts := rollout.Progress{Updated: r.State.Replicas, Available: r.State.Replicas}
	if stored == nil || !counts.AdvancedSince(countsOf(stored)) {
		return Update{Record: stored}
	}
	return Update{Record: newRecord(stored.Revision, counts.Max(countsOf(stored)), r.Now)}
}

// Stalled reports whether the last progress on record is so long ago that KICK looks for the cause. The record may be nil.
func (r *Rollout) Stalled(record *v1alpha1.Progress) bool {
	return record != nil && !r.Now.Before(record.MadeAt.Add(r.diagnoseAfter()))
}

// NotBegun reports whether a rollout has stalled before the workload's controller has made a revision. The record may be nil.
func (r *Rollout) NotBegun(record *v1alpha1.Progress) bool {
	return r.Revision == nil && r.Stalled(record) && record.Revision == ""
}

// check compares the rollout with the stored record. It calls estimateLastProgress if that record is not of the current revision. A rollout
// without a revision makes no progress, and without a record it has made none since dueAt.
func (r *Rollout) check(stored *v1alpha1.Progress, dueAt time.Time, estimateLastProgress func() time.Time) Result {
	result := Result{Record: stored, Tracked: true}
	counts := r.State.Progress
	sameRevision := stored != nil && r.Revision != nil && stored.Revision == r.Revision.Name
	switch {
	case r.Revision == nil:
		result.Record = cmp.Or(stored, newRecord("", rollout.Progress{}, dueAt))
	case !sameRevision:
		result.Record = newRecord(r.Revision.Name, counts, estimateLastProgress())
	case r.advancedSince(stored):
		result.Record = newRecord(r.Revision.Name, counts.Max(countsOf(stored)), r.progressTimeAfter(stored.MadeAt.Time))
		result.Minor = true
	}
	result.RecheckAt = result.Record.MadeAt.Add(r.diagnoseAfter())
	if r.Stalled(result.Record) {
		result = r.checkStalled(result)
	}
	storedRecently := sameRevision && r.Now.Before(stored.MadeAt.Add(r.Deadline/4))
	if !storedRecently {
		result.Minor = false
	}
	return result
}

// advancedSince reports whether the rollout has made progress since the record. A Pod that is lost or not ready and then comes back is no
// progress. Neither is a Pod that is only added while an earlier new Pod is down: an autoscaler can keep adding Pods that fail too.
func (r *Rollout) advancedSince(stored *v1alpha1.Progress) bool {
	counts := r.State.Progress
	earlierPodIsDown := r.anyNew(func(pod *freshness.Pod) bool { return !pod.CreatedAt.After(stored.MadeAt.Time) && r.isDown(pod) })
	if earlierPodIsDown {
		counts.Updated = stored.Replaced
	}
	return counts.AdvancedSince(countsOf(stored))
}

// checkStalled checks a rollout whose counts have not moved for a while.
func (r *Rollout) checkStalled(result Result) Result {
	if !r.Diagnosed {
		return Result{NeedsDiagnosis: true}
	}
	result.Record = r.withHiddenSteps(*result.Record)
	if oldPodIsStopping := r.Now.Before(r.PodSummary.GracePeriodEnd); oldPodIsStopping {
		result.Minor = true
		result.RecheckAt = r.Now.Add(r.Deadline / 2)
		return result
	}
	stuckAt := r.stuckAt(result.Record)
	nextDiagnosis := r.Now.Add(r.Deadline / 3)
	result.Stuck = !r.Now.Before(stuckAt)
	result.RecheckAt = timeutil.Earliest(stuckAt, nextDiagnosis)
	return result
}

// withHiddenSteps adds the two kinds of progress that only the Pods show: a new Pod has become ready, or an old Pod has been terminating
// within its grace period.
func (r *Rollout) withHiddenSteps(record v1alpha1.Progress) *v1alpha1.Progress {
	pods := r.PodSummary
	if pods.Ready > record.Available {
		record.Available = pods.Ready
		record.MadeAt = metav1.NewMicroTime(timeutil.LatestNotInFuture(r.Now, record.MadeAt.Time, pods.ProgressedAt))
	}
	if pods.GracePeriodEnd.After(record.MadeAt.Time) {
		record.MadeAt = metav1.NewMicroTime(timeutil.Earliest(r.Now, pods.GracePeriodEnd))
	}
	return &record
}

// stuckAt is one deadline after the last progress. A template that is newer than the record gets a second one, because somebody may have
// written it just now, to fix the rollout.
func (r *Rollout) stuckAt(record *v1alpha1.Progress) time.Time {
	at := timeutil.LatestNotInFuture(r.Now, record.MadeAt.Time).Add(r.Deadline)
	if templateIsNewer := r.Revision == nil && record.Revision != ""; templateIsNewer {
		return at.Add(r.Deadline)
	}
	return at
}

// progressTimeAfter returns the time of a step that followed an earlier step and is not stored. A check may come long after the step.
func (r *Rollout) progressTimeAfter(earlier time.Time) time.Time {
	if r.ProgressedAt.IsZero() {
		return r.Now
	}
	if r.State.ProgressFromPods { // The Pods may be ahead of the workload's status.
		for _, pod := range r.Pods {
			earlier = timeutil.Latest(earlier, pod.CreatedAt, pod.StableSince)
		}
	}
	return timeutil.LatestNotInFuture(r.Now, earlier, r.ProgressedAt)
}

func newRecord(revision string, counts rollout.Progress, at time.Time) *v1alpha1.Progress {
	return &v1alpha1.Progress{
		Revision: revision, MadeAt: metav1.NewMicroTime(at),
		Replaced: counts.Updated, Available: counts.Available, Remaining: counts.Remaining,
	}
}

func countsOf(record *v1alpha1.Progress) rollout.Progress {
	return rollout.Progress{Updated: record.Replaced, Available: record.Available, Remaining: record.Remaining}
}

// replacedAll reports whether the rollout had created all its Pods by the time of the record.
func (r *Rollout) replacedAll(record *v1alpha1.Progress) bool {
	return record.Remaining == 0 && record.Replaced >= r.State.Replicas
}
