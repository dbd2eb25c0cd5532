package histories

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// I11: a change that belongs to a release is rolled out with that release, and not earlier. The model knows which release made a change.

// unreleasedChange is a change whose release has not been rolled out to a workload, or was rolled back.
type unreleasedChange struct {
	version int
	// since is when the release made the change, or when its rollback began.
	since time.Time
	// stable is the revision that the release of a Rollout is to replace.
	stable *revision
}

// markUnreleased notes that the current content of a source belongs to a release that is not rolled out yet.
func (w *workload) markUnreleased(name sourceref.Source) {
	if w.unreleased == nil {
		w.unreleased = map[sourceref.Source]unreleasedChange{}
	}
	w.unreleased[name] = unreleasedChange{w.c.content(name).version, w.c.now, w.argo.stable}
}

func (ch *chart) markUnreleased(name sourceref.Source) {
	for _, w := range ch.workloads {
		w.markUnreleased(name)
	}
}

// markRolledBack notes that a rollback leaves the content of a hook behind. If the rollback fails, a workload keeps the template that the
// content was released with.
func (ch *chart) markRolledBack(name sourceref.Source, rollback *chartRevision, fails bool) {
	for _, w := range ch.workloads {
		if !fails || rollback.templates[w] == w.spec.id.unstamped() {
			w.markUnreleased(name)
		}
	}
}

// markReleased notes that a workload has the template of a revision. A rollback releases no hook, because Helm does not roll hooks back.
func (ch *chart) markReleased(w *workload, r *chartRevision) {
	maps.DeleteFunc(w.unreleased, func(name sourceref.Source, _ unreleasedChange) bool {
		return r.status == "pending-upgrade" || !ch.hookSources[name]
	})
}

// markUnchangedReleased marks the workloads whose template a revision does not change. Once its hooks have run, Helm has nothing more to
// apply to them.
func (ch *chart) markUnchangedReleased(r *chartRevision) {
	for _, w := range ch.workloads {
		if r.templates[w] == w.spec.id.unstamped() {
			ch.markReleased(w, r)
		}
	}
}

// releasing reports whether Helm has begun a revision of the workload, and has yet to apply it.
func (ch *chart) releasing(w *workload) bool { return ch.owns(w) && ch.busy && !ch.applied }

// mayChangeTemplate is releasing, except for a rollback to the template that the workload has.
func (ch *chart) mayChangeTemplate(w *workload) bool {
	if !ch.releasing(w) {
		return false
	}
	r := ch.revisions[len(ch.revisions)-1]
	return r.rollbackTo == 0 || r.templates[w] != w.spec.id.unstamped()
}

// appliedNothingSinceHook reports whether Helm is running, and has changed no workload or source since its last pre-upgrade Job.
func (ch *chart) appliedNothingSinceHook(w *workload) bool {
	if !ch.owns(w) || !ch.busy {
		return false
	}
	r := ch.revisions[len(ch.revisions)-1]
	i := slices.IndexFunc(r.hooks, func(h hook) bool { return h.event == preUpgrade && h.duration > 0 })
	if i < 0 {
		return false
	}
	writes := slices.Concat(slices.Collect(maps.Values(ch.appliedAt)), slices.Collect(maps.Values(ch.writtenAt)))
	return !slices.ContainsFunc(writes, r.hooks[i].started.Before)
}

// isUnreleased reports whether a change belongs to a release that has not been rolled out to the workload.
func (w *workload) isUnreleased(t target) bool {
	u, found := w.unreleased[t.source]
	return found && u.version == t.version && u.stable == w.argo.stable
}

// checkNotBeforeRelease checks that a restart starts no old code with a change that belongs to a release. A manual restart may do that, and
// so may a later change, unless Helm is still about to apply its manifest.
func (o *oracle) checkNotBeforeRelease(d *decision) {
	w := d.w
	requested := d.isManual() && !d.Facts.Manual.Redirected()
	if len(w.unreleased) == 0 || requested {
		return
	}
	old := w.live()
	if w.isArgoRollout() {
		if w.inTemplate(d.spec.id) == w.argo.stable.id {
			return // The manager has yet to see the release.
		}
		old = podsOf(old, w.argo.stable)
	}
	targets := o.c.targets(d.view)
	for _, comp := range o.c.compare(old, d.view) {
		later := func(t target) bool { return t.at.After(comp.at) && !w.isUnreleased(t) }
		known := w.unreleased[comp.source].since.Add(d.m.latency).Before(o.c.now)
		superseded := slices.ContainsFunc(targets, later) && !o.c.chart.mayChangeTemplate(w)
		readByNextLeader := func(s sourceRead) bool { return s.by.startedAt.After(comp.at) }
		switch early := w.isUnreleased(comp.target) && comp.stale() && known && !superseded; {
		case early && comp.noTimestamp && slices.ContainsFunc(o.readsOfChange(comp.source, comp.version), readByNextLeader):
			d.limit = limitUntimedRelease
		case early:
			d.violate("I11: %s is restarted, and change %d of %s belongs to a release that is %s", w.key, comp.version, comp.source, w.releaseState())
		}
	}
}

func (w *workload) releaseState() string {
	if ch := w.c.chart; ch.owns(w) {
		return ch.revisions[len(ch.revisions)-1].status + " in Helm"
	}
	return w.argo.phase.String()
}
