package histories

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// restartState is what the oracle remembers of KICK's work on a workload.
type restartState struct {
	lastRestart restartRecord
	// decidedRestart is the restart that the request has stored and that is not made yet, nil for none.
	decidedRestart *decision
	// restartTimes is when each restart was written.
	restartTimes []time.Time
	// manual is the last manual restart that a user requested, or nil.
	manual *manualRestart
	// success is the last report that all Pods have the changes, and failure the last report that a restart has failed. Both may be nil.
	success *successReport
	failure *failure
	// reportedDown is true once KICK has reported that the Pods of a restart crash or, with OnDelete, that they block it.
	reportedDown bool
	// adoption is nil unless the last status was written under adoption: Trust.
	adoption *adoption
	// openedAt is when the request last opened. It is zero while the request has ended.
	openedAt time.Time
	request  types.UID
	// requestWriter is the manager that last wrote the request, and requestWrittenAt is when.
	requestWriter    *manager
	requestWrittenAt time.Time
	// scopeChangedAt is when the request was last deleted, or somebody may have brought the workload or one of its sources under a policy.
	scopeChangedAt time.Time
	lastFreshCheck freshness.Changes
}

// trackRequest notes when the request of a workload opens, and when it stops following the last restart.
func (w *workload) trackRequest(by *manager, r *v1alpha1.KickRequest) {
	w.requestWriter = by
	w.requestWrittenAt = w.c.now
	blocked := w.spec.onDelete && reasonOf(&r.Status) == v1alpha1.ReasonRolloutBlocked
	w.reportedDown = w.reportedDown || blocked || reasonOf(&r.Status) == v1alpha1.ReasonPodsCrashing
	if r.Status.Phase != v1alpha1.PhaseExecuting && w.lastRestart.followedUntil.IsZero() {
		w.lastRestart.followedUntil = w.c.now
	}
	switch {
	case r.Status.Phase.Terminal():
		w.openedAt = time.Time{}
	case w.openedAt.IsZero() || w.request != r.UID:
		w.openedAt = w.c.now
		w.request = r.UID
	}
}

// noteRestart records that a decided restart is made.
func (w *workload) noteRestart(d *decision) {
	w.c.oracle.canaryRuns.noteAttempt(d)
	w.lastRestart = w.lastRestart.next(d)
	w.restartTimes = append(w.restartTimes, w.c.now)
	w.decidedRestart = nil
}

// noteIdenticalStamp counts a user's restart as KICK's if it has the value that KICK has decided on. The restartAt of an Argo Rollout has
// whole seconds, so both may choose the same one, and it replaces the same Pods whoever writes it.
func (w *workload) noteIdenticalStamp() {
	if d := w.decidedRestart; d != nil && d.Step.Stamp == w.spec.id.stamp {
		w.noteRestart(d)
		w.lastRestart.writtenAt = w.templateChangedAt
		w.store() // The manager's view of the workload comes from the last stored version.
	}
}

// restartRecord describes the last restart of a workload by KICK.
type restartRecord struct {
	stamp string
	// decidedAt is the time of the decision by the manager's clock, and writtenAt the actual time of the patch.
	decidedAt, writtenAt time.Time
	by                   *manager
	request              types.UID
	changeTimes          map[sourceref.Source]time.Time
	// followedUntil is when the request stopped following the rollout, zero before. That is long after its end if KICK was down.
	followedUntil time.Time
	// manual is the manual restart that this restart carried out, or nil.
	manual *v1alpha1.ManualRestart
	// removedAt is when somebody first removed the restartedAt annotation, even if it is back. removals counts the consecutive restarts
	// before this one whose annotation was removed.
	removedAt time.Time
	removals  int
	// superseded is true once KICK has decided on another restart, for a later change or because the annotation was gone. The request then
	// no longer records this restart, even if that change stops counting or the annotation returns before the next one is set.
	superseded bool
	// stuck is true if the rollout has passed its deadline while a newer change or a manual restart kept the request open.
	stuck bool
	// count is the number of restarts so far.
	count int
	// changeDelays holds, for each source that changed again, how long after the previous restart it changed.
	changeDelays []time.Duration
}

func (r restartRecord) removed() bool { return !r.removedAt.IsZero() }

// next describes the restart that a decision makes after this one.
func (r restartRecord) next(d *decision) restartRecord {
	next := restartRecord{
		stamp: d.Step.Stamp, decidedAt: d.Now, writtenAt: d.m.c.now, by: d.m, request: d.Request.UID, changeTimes: maps.Clone(d.Facts.Changes),
		manual: d.Facts.Manual, count: r.count + 1,
	}
	for source, at := range next.changeTimes {
		if before, known := r.changeTimes[source]; known && at.After(before) {
			next.changeDelays = append(next.changeDelays, at.Sub(r.decidedAt))
		}
	}
	if r.removed() {
		next.removals = r.removals + 1
	}
	return next
}

// manualRestart is a restart that a user requested.
type manualRestart struct {
	v1alpha1.ManualRestart
	createdAt time.Time
	request   types.UID
}

// manualRestartIn returns the last manual restart if the request contains it, or nil.
func (w *workload) manualRestartIn(r *v1alpha1.KickRequest) *manualRestart {
	if w.manual == nil || r == nil || r.Spec.Manual == nil {
		return nil
	}
	sameRequest := r.UID == w.manual.request && r.Spec.TargetRef.UID == w.uid
	if !sameRequest || !equality.Semantic.DeepEqual(*r.Spec.Manual, w.manual.ManualRestart) {
		return nil
	}
	return w.manual
}

// appliesTo reports whether a Pod is older than the manual restart, both by the actual time and by the user's clock.
func (m *manualRestart) appliesTo(p *pod) bool {
	return m != nil && p.created.Before(m.createdAt) && p.created.Before(m.RequestedAt.Time)
}

// createdBy matches the Pods that were created before the given time or in the same second.
func createdBy(at time.Time) func(*pod) bool {
	return func(p *pod) bool { return !p.created.Truncate(time.Second).After(at) }
}
