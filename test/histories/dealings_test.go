package histories

import (
	"maps"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// dealings is what the judge remembers of KICK's work on a workload.
type dealings struct {
	kicks kicks
	// wish is the last restart that a person asked for, or nil.
	wish *wish
	// claim is the last report that all Pods carry the changes, and failure the last report that a restart has failed. Both may be nil.
	claim   *claim
	failure *failure
	// crashed is true once KICK has reported that the Pods of a restart crash.
	crashed bool
	// adoption is nil unless the last status was written under adoption: Trust.
	adoption *adoption
	// openedAt is when the request last opened. It is zero while the request has ended.
	openedAt time.Time
	request  types.UID
	// rescopedAt is when the request was last deleted, or somebody may have brought the workload or one of its sources under a policy.
	rescopedAt time.Time
}

// follow notes when the request of a workload opens.
func (w *workload) follow(r *v1alpha1.KickRequest) {
	w.crashed = w.crashed || reasonOf(&r.Status) == v1alpha1.ReasonPodsCrashing
	switch {
	case r.Status.Phase.Terminal():
		w.openedAt = time.Time{}
	case w.openedAt.IsZero() || w.request != r.UID:
		w.openedAt, w.request = w.c.now, r.UID
	}
}

// kicks describes the last restart of a workload by KICK.
type kicks struct {
	value string
	// at is the time of the decision by the manager's clock, and writtenAt the true time of the stamp.
	at, writtenAt time.Time
	by            *manager
	request       types.UID
	dates         map[deps.Source]time.Time
	// wish is the manual restart that it fulfilled, or nil.
	wish *v1alpha1.ManualRestart
	// removedAt is when somebody first removed the stamp, even if it is back. removals counts the stamps in a row before it that were removed.
	removedAt time.Time
	removals  int
	// count is the number of restarts so far.
	count int
	// lags holds how long after the restart before it each source changed again.
	lags []time.Duration
}

func (k kicks) removed() bool { return !k.removedAt.IsZero() }

// followedBy describes the restart that a decision makes after this one.
func (k kicks) followedBy(d *decision) kicks {
	next := kicks{
		value: d.Step.Stamp, at: d.Now, writtenAt: d.m.c.now, by: d.m, request: d.Request.UID, dates: maps.Clone(d.Facts.Changes),
		wish: d.Facts.Manual, count: k.count + 1,
	}
	for source, at := range next.dates {
		if before, known := k.dates[source]; known && at.After(before) {
			next.lags = append(next.lags, at.Sub(k.at))
		}
	}
	if k.removed() {
		next.removals = k.removals + 1
	}
	return next
}

// wish is a restart that a person asked for.
type wish struct {
	v1alpha1.ManualRestart
	madeAt  time.Time
	request types.UID
}

// wishIn returns the last wish if a request holds it, or nil.
func (w *workload) wishIn(r *v1alpha1.KickRequest) *wish {
	if w.wish == nil || r == nil || r.UID != w.wish.request || r.Spec.TargetRef.UID != w.uid || r.Spec.Manual == nil || !equality.Semantic.DeepEqual(*r.Spec.Manual, w.wish.ManualRestart) {
		return nil
	}
	return w.wish
}

// concerns reports whether a Pod is older than the wish, by the true time and by the person's clock.
func (w *wish) concerns(p *pod) bool {
	return w != nil && p.created.Before(w.madeAt) && p.created.Before(w.RequestedAt.Time)
}

// createdBy matches the Pods that were created before an instant or in its second.
func createdBy(at time.Time) func(*pod) bool {
	return func(p *pod) bool { return !p.created.Truncate(time.Second).After(at) }
}
