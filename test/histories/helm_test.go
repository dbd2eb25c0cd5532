package histories

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// This file simulates Helm's upgrade and rollback actions, in the order of their steps. Helm stores a revision at the start, before each
// hook and at the end.

const (
	// roundTrip is how long one request of Helm takes.
	roundTrip = 40 * time.Millisecond
	// helmTimeout is the default of --timeout, and helmPoll how often Helm polls while it waits.
	helmTimeout, helmPoll = 5 * time.Minute, 2 * time.Second
)

// chart is an installed release of Helm. It owns the Secret db, the ConfigMap and some workloads.
type chart struct {
	c         *cluster
	name      string
	workloads []*workload
	// hookSources holds the sources that are pre-upgrade hooks. The other sources are in the manifest.
	hookSources map[sourceref.Source]bool
	revisions   []*chartRevision
	// written is what Helm has last written to each source, and appliedAt when an apply has last changed each workload.
	written   map[sourceref.Source]map[string]string
	appliedAt map[*workload]time.Time
	// writtenAt is when Helm last wrote each source.
	writtenAt map[sourceref.Source]time.Time
	// busy is true while the command runs.
	busy bool
	// underFlux is true if a HelmRelease runs the command.
	underFlux bool
}

var chartSources = []sourceref.Source{db, cfg}

// values is what a revision renders.
type values struct {
	content   map[sourceref.Source]map[string]string
	templates map[*workload]templateID
}

type chartRevision struct {
	values
	number              int
	status, description string
	hooks               []hook
	manifest            string
	startedAt           time.Time
	// rollbackTo is the target of a rollback, zero for other revisions.
	rollbackTo int
}

// hook is a source or a Job that Helm creates outside the manifest.
type hook struct {
	event string
	// source is zero for a Job.
	source sourceref.Source
	job
	phase          string
	started, ended time.Time
}

// job is the work of a hook. The zero value means no hook.
type job struct {
	duration time.Duration
	fails    bool
	// awaitsKICK makes the Job run kubectl kick wait for every workload of the chart.
	awaitsKICK bool
}

const preUpgrade, postUpgrade = "pre-upgrade", "post-upgrade"

// upgrade is a call of helm upgrade.
type upgrade struct {
	values
	pre, post      job
	wait, rollBack bool
	// rollbackFails makes the rollback fail before it has changed anything, as when the new chart has dropped an object.
	rollbackFails bool
	// applyDelay is how long Helm applies other objects, after the sources and before the workloads.
	applyDelay time.Duration
}

// installChart makes Helm the owner of workloads and sources that exist.
func (c *cluster) installChart(hookSources map[sourceref.Source]bool, workloads ...*workload) *chart {
	ch := &chart{c: c, name: "shop", workloads: workloads, hookSources: hookSources, appliedAt: map[*workload]time.Time{}}
	c.chart = ch
	ch.written = ch.currentValues().content
	ch.writtenAt = map[sourceref.Source]time.Time{}
	for _, name := range chartSources {
		ch.writtenAt[name] = c.sources[name].written()
	}
	r := ch.begin(&chartRevision{values: ch.currentValues(), status: "deployed", hooks: ch.hooksOf(upgrade{})})
	for i := range r.hooks {
		r.hooks[i].phase = "Succeeded"
		r.hooks[i].started = c.now
		r.hooks[i].ended = c.now
	}
	for _, name := range chartSources {
		c.storeSource(name, c.sources[name])
	}
	for _, w := range workloads {
		ch.appliedAt[w] = w.created
		w.store()
	}
	ch.end(r, "deployed", "Install complete")
	return ch
}

// owns reports whether the chart contains the workload. The chart may be nil.
func (ch *chart) owns(w *workload) bool { return ch != nil && slices.Contains(ch.workloads, w) }

// currentValues returns values that would change nothing.
func (ch *chart) currentValues() values {
	v := values{map[sourceref.Source]map[string]string{}, map[*workload]templateID{}}
	for _, name := range chartSources {
		v.content[name] = ch.c.previousContent(name, 0)
	}
	for _, w := range ch.workloads {
		v.templates[w] = w.spec.id.unstamped()
	}
	return v
}

func (id templateID) unstamped() templateID {
	id.stamp = ""
	return id
}

func (ch *chart) hooksOf(u upgrade) (hooks []hook) {
	for _, name := range chartSources {
		if ch.hookSources[name] {
			hooks = append(hooks, hook{event: preUpgrade, source: name})
		}
	}
	if u.pre != (job{}) {
		hooks = append(hooks, hook{event: preUpgrade, job: u.pre})
	}
	if u.post != (job{}) {
		hooks = append(hooks, hook{event: postUpgrade, job: u.post})
	}
	return hooks
}

func (ch *chart) begin(r *chartRevision) *chartRevision {
	r.number = len(ch.revisions) + 1
	r.startedAt = ch.c.now
	ch.revisions = append(ch.revisions, r)
	ch.busy = true
	ch.reportToFlux(r)
	ch.store(r)
	return r
}

func (ch *chart) end(r *chartRevision, status, description string) {
	if previous := ch.deployed(); status == "deployed" && previous != r {
		previous.status = "superseded"
		ch.store(previous)
	}
	r.status = status
	r.description = description
	ch.busy = false
	ch.store(r)
	ch.reportToFlux(r)
}

// deployed is the last revision that has succeeded.
func (ch *chart) deployed() *chartRevision {
	return ch.revisions[slices.IndexFunc(ch.revisions, func(r *chartRevision) bool { return r.status == "deployed" })]
}

// upgrade runs the command, unless another one is running.
func (ch *chart) upgrade(u upgrade) {
	if ch.busy {
		return
	}
	r := ch.begin(&chartRevision{values: u.values, status: "pending-upgrade", description: "Preparing upgrade", hooks: ch.hooksOf(u)})
	ch.blockRestarts(r, true)
	fail := func() {
		ch.blockRestarts(r, false)
		ch.end(r, "failed", `Upgrade "shop" failed`)
		if u.rollBack {
			ch.busy = true
			ch.c.after(5*roundTrip, func() { ch.rollBack(r, u) })
		}
	}
	succeed := func() {
		ch.end(r, "deployed", "Upgrade complete")
	}
	ch.runHooks(r, preUpgrade, fail, func() {
		ch.apply(r, u, fail, func() { ch.runHooks(r, postUpgrade, fail, succeed) })
	})
}

// rollBack applies the manifest of the last good revision. Its record has that revision's hooks with their old results. None of those hooks
// runs.
func (ch *chart) rollBack(failed *chartRevision, u upgrade) {
	good := ch.deployed()
	description := fmt.Sprintf("Rollback to %d", good.number)
	r := ch.begin(&chartRevision{
		values: good.values, status: "pending-rollback", description: description, hooks: good.hooks, rollbackTo: good.number,
	})
	for _, name := range chartSources {
		ch.c.trace.hazard(name)
	}
	if u.rollbackFails {
		ch.c.after(roundTrip, func() {
			failed.status = "superseded"
			ch.store(failed)
			ch.end(r, "failed", `Rollback "shop" failed`)
		})
		return
	}
	ch.apply(r, u, func() { ch.end(r, "failed", `Release "shop" failed`) }, func() { ch.end(r, "deployed", description) })
}

// runHooks runs the hooks of an event that have not run yet.
func (ch *chart) runHooks(r *chartRevision, event string, fail, then func()) {
	i := slices.IndexFunc(r.hooks, func(h hook) bool { return h.event == event && h.phase == "" })
	if i < 0 {
		ch.c.after(roundTrip, then)
		return
	}
	h := &r.hooks[i]
	failed := func() {
		h.phase = "Failed"
		h.ended = ch.c.now
		fail()
	}
	succeeded := func() {
		h.phase = "Succeeded"
		h.ended = ch.c.now
		ch.runHooks(r, event, fail, then)
	}
	if h.source != (sourceref.Source{}) {
		ch.c.remove(h.source) // The default policy of a hook is before-hook-creation.
	}
	h.phase = "Running"
	h.started = ch.c.now
	ch.store(r)
	if h.awaitsKICK {
		ch.blockHealthy(false)
	}
	ch.c.after(roundTrip+h.duration, func() {
		switch {
		case h.source != (sourceref.Source{}):
			ch.write(h.source, r.content[h.source])
			succeeded()
		case h.fails:
			failed()
		case h.awaitsKICK:
			ch.await((*workload).delivered, failed, succeeded)
		default:
			succeeded()
		}
	})
}

// apply writes the sources of the manifest, and then the workloads. It leaves the restartedAt annotation and the replicas alone.
func (ch *chart) apply(r *chartRevision, u upgrade, fail, then func()) {
	c := ch.c
	for _, name := range chartSources {
		if !ch.hookSources[name] {
			ch.write(name, r.content[name])
		}
	}
	c.after(roundTrip+u.applyDelay, func() {
		for _, w := range ch.workloads {
			if id := r.templates[w]; id != w.spec.id.unstamped() {
				id.stamp = w.spec.id.stamp
				ch.appliedAt[w] = c.second()
				w.updateSpec(func(s *workloadSpec) { s.id = id })
			}
		}
		ch.blockRestarts(r, false)
		c.logf("Helm has applied revision %d", r.number)
		if u.wait && ch.failsAtOnce() {
			fail()
			return
		}
		ch.await(func(w *workload) bool { return !u.wait || w.fullyAvailable() }, fail, then)
	})
}

// write gives a source the content of a revision.
func (ch *chart) write(name sourceref.Source, data map[string]string) {
	changes := !maps.Equal(ch.c.previousContent(name, 0), data)
	if changes || ch.c.sources[name] == nil {
		ch.written[name] = data
		ch.writtenAt[name] = ch.c.second()
		ch.c.write(name, data)
	}
}

// await waits until a condition is true for all workloads, or Helm times out.
func (ch *chart) await(holds func(*workload) bool, fail, then func()) {
	end := ch.c.now.Add(helmTimeout)
	var poll func()
	poll = func() {
		switch {
		case !slices.ContainsFunc(ch.workloads, func(w *workload) bool { return !holds(w) }):
			then()
		case ch.c.now.After(end):
			fail()
		default:
			ch.c.after(helmPoll, poll)
		}
	}
	poll()
}

// delivered reports whether all Pods are ready, and have the current content of the chart's sources.
func (w *workload) delivered() bool {
	ofChart := func(name sourceref.Source) bool { return slices.Contains(chartSources, name) }
	return w.fullyAvailable() && !slices.ContainsFunc(w.lackingSources(), ofChart)
}

// blockRestarts tells the judge whether Helm is about to change the templates that differ in a revision.
func (ch *chart) blockRestarts(r *chartRevision, blocks bool) {
	for _, w := range ch.workloads {
		ch.c.trace.block(w.key, "Helm has yet to apply its template", blocks && r.templates[w] != w.spec.id.unstamped())
	}
}
