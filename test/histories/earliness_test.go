package histories

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// I11: a change that belongs to a release goes out with that release, and not before. The model knows which release made a change.

// unreleased is a change whose release has not gone out to a workload, or was taken back.
type unreleased struct {
	version int
	// since is when the release made the change, or when its rollback began.
	since time.Time
	// stable is the revision that the release of a Rollout is to replace.
	stable *revision
}

// withhold notes that the present content of a source belongs to a release that is not out.
func (w *workload) withhold(name deps.Source) {
	if w.unreleased == nil {
		w.unreleased = map[deps.Source]unreleased{}
	}
	w.unreleased[name] = unreleased{w.c.content(name).version, w.c.now, w.argo.stable}
}

func (ch *chart) withhold(name deps.Source) {
	for _, w := range ch.workloads {
		w.withhold(name)
	}
}

// release notes that a workload has the template of a revision. A rollback releases no hook, because Helm does not roll hooks back.
func (ch *chart) release(w *workload, r *chartRevision) {
	maps.DeleteFunc(w.unreleased, func(name deps.Source, _ unreleased) bool { return r.status == "pending-upgrade" || !ch.hooked[name] })
}

// releaseUnchanged releases the workloads whose template a revision keeps. Once its hooks have run, Helm has nothing more to give them.
func (ch *chart) releaseUnchanged(r *chartRevision) {
	for _, w := range ch.workloads {
		if r.templates[w] == w.spec.id.unstamped() {
			ch.release(w, r)
		}
	}
}

// releasing reports whether Helm has begun a revision of the workload, and has yet to apply it.
func (ch *chart) releasing(w *workload) bool { return ch.owns(w) && ch.busy && !ch.applied }

// withholds reports whether a change belongs to a release that has not gone out to the workload.
func (w *workload) withholds(t target) bool {
	u, found := w.unreleased[t.source]
	return found && u.version == t.version && u.stable == w.argo.stable
}

// notEarly checks that a restart starts no old code on a change that belongs to a release. A manual restart may do that, and so may a
// later change, unless Helm is still about to apply its manifest.
func (j *judge) notEarly(d *decision) {
	w := d.w
	if len(w.unreleased) == 0 || d.asked() {
		return
	}
	old := w.live()
	if w.isRollout() {
		if w.inTemplate(d.spec.id) == w.argo.stable.id {
			return // The manager has yet to see the release.
		}
		old = of(old, w.argo.stable)
	}
	targets := j.c.targets(d.view)
	for _, o := range j.c.compare(old, d.view) {
		later := func(t target) bool { return t.at.After(o.at) && !w.withholds(t) }
		known := w.unreleased[o.source].since.Add(d.m.latency).Before(j.c.now)
		overtaken := slices.ContainsFunc(targets, later) && !j.c.chart.releasing(w)
		if w.withholds(o.target) && o.lacking() && known && !overtaken {
			d.object("I11: %s is stamped, and change %d of %s belongs to a release that is %s", w.key, o.version, o.source, w.releaseState())
		}
	}
}

func (w *workload) releaseState() string {
	if ch := w.c.chart; ch.owns(w) {
		return ch.revisions[len(ch.revisions)-1].status + " in Helm"
	}
	return w.argo.release.String()
}
