package simulator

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

// Chart is an installed release of Helm. It owns the Secret db, the ConfigMap and some workloads.
type Chart struct {
	c         *Cluster
	name      string
	Workloads []*Workload
	// HookSources holds the sources that are pre-upgrade hooks. The other sources are in the manifest.
	HookSources map[sourceref.Source]bool
	revisions   []*ChartRevision
	// written is what Helm has last written to each source, and appliedAt when an apply has last changed each workload.
	written   map[sourceref.Source]map[string]string
	appliedAt map[*Workload]time.Time
	// writtenAt is when Helm last wrote each source.
	writtenAt map[sourceref.Source]time.Time
	// Busy is true while the command runs.
	Busy bool
	// UnderFlux is true if a HelmRelease runs the command.
	UnderFlux bool
}

// ChartSources are the sources that every chart contains.
var ChartSources = []sourceref.Source{DB, Config}

// Values is what a revision renders.
type Values struct {
	Content   map[sourceref.Source]map[string]string
	Templates map[*Workload]TemplateID
}

// ChartRevision is one install, upgrade or rollback of the release.
type ChartRevision struct {
	Values
	Number              int
	status, description string
	hooks               []hook
	manifest            string
	startedAt           time.Time
	// RollbackTo is the target of a rollback, zero for other revisions.
	RollbackTo int
}

// hook is a source or a Job that Helm creates outside the manifest.
type hook struct {
	event string
	// source is zero for a Job.
	source sourceref.Source
	Job
	phase          string
	started, ended time.Time
}

// Job is the work of a hook. The zero value means no hook.
type Job struct {
	Duration time.Duration
	Fails    bool
	// AwaitsKICK makes the Job run kubectl kick wait for every workload of the chart.
	AwaitsKICK bool
}

const preUpgrade, postUpgrade = "pre-upgrade", "post-upgrade"

// Upgrade is a call of helm upgrade.
type Upgrade struct {
	Values
	Pre, Post      Job
	Wait, RollBack bool
	// RollbackFails makes the rollback fail before it has changed anything, as when the new chart has dropped an object.
	RollbackFails bool
	// ApplyDelay is how long Helm applies other objects, after the sources and before the workloads.
	ApplyDelay time.Duration
}

// InstallChart makes Helm the owner of workloads and sources that exist.
func (c *Cluster) InstallChart(hookSources map[sourceref.Source]bool, workloads ...*Workload) *Chart {
	ch := &Chart{c: c, name: "shop", Workloads: workloads, HookSources: hookSources, appliedAt: map[*Workload]time.Time{}}
	c.Chart = ch
	ch.written = ch.CurrentValues().Content
	ch.writtenAt = map[sourceref.Source]time.Time{}
	for _, name := range ChartSources {
		ch.writtenAt[name] = c.Sources[name].Written()
	}
	r := ch.begin(&ChartRevision{Values: ch.CurrentValues(), status: "deployed", hooks: ch.hooksOf(Upgrade{})})
	for i := range r.hooks {
		r.hooks[i].phase = "Succeeded"
		r.hooks[i].started = c.Now
		r.hooks[i].ended = c.Now
	}
	for _, name := range ChartSources {
		c.storeSource(name, c.Sources[name])
	}
	for _, w := range workloads {
		ch.appliedAt[w] = w.created
		w.Store()
	}
	ch.end(r, "deployed", "Install complete")
	return ch
}

// owns reports whether the chart contains the workload. The chart may be nil.
func (ch *Chart) owns(w *Workload) bool { return ch != nil && slices.Contains(ch.Workloads, w) }

// CurrentValues returns values that would change nothing.
func (ch *Chart) CurrentValues() Values {
	v := Values{map[sourceref.Source]map[string]string{}, map[*Workload]TemplateID{}}
	for _, name := range ChartSources {
		v.Content[name] = ch.c.PreviousContent(name, 0)
	}
	for _, w := range ch.Workloads {
		v.Templates[w] = w.Spec.ID.unstamped()
	}
	return v
}

func (id TemplateID) unstamped() TemplateID {
	id.Stamp = ""
	return id
}

func (ch *Chart) hooksOf(u Upgrade) (hooks []hook) {
	for _, name := range ChartSources {
		if ch.HookSources[name] {
			hooks = append(hooks, hook{event: preUpgrade, source: name})
		}
	}
	if u.Pre != (Job{}) {
		hooks = append(hooks, hook{event: preUpgrade, Job: u.Pre})
	}
	if u.Post != (Job{}) {
		hooks = append(hooks, hook{event: postUpgrade, Job: u.Post})
	}
	return hooks
}

func (ch *Chart) begin(r *ChartRevision) *ChartRevision {
	r.Number = len(ch.revisions) + 1
	r.startedAt = ch.c.Now
	ch.revisions = append(ch.revisions, r)
	ch.Busy = true
	ch.ReportToFlux(r)
	ch.store(r)
	return r
}

func (ch *Chart) end(r *ChartRevision, status, description string) {
	if previous := ch.Deployed(); status == "deployed" && previous != r {
		previous.status = "superseded"
		ch.store(previous)
	}
	r.status = status
	r.description = description
	ch.Busy = false
	ch.store(r)
	ch.ReportToFlux(r)
}

// Deployed is the last revision that has succeeded.
func (ch *Chart) Deployed() *ChartRevision {
	return ch.revisions[slices.IndexFunc(ch.revisions, func(r *ChartRevision) bool { return r.status == "deployed" })]
}

// Upgrade runs the command, unless another one is running.
func (ch *Chart) Upgrade(u Upgrade) {
	if ch.Busy {
		return
	}
	r := ch.begin(&ChartRevision{Values: u.Values, status: "pending-upgrade", description: "Preparing upgrade", hooks: ch.hooksOf(u)})
	ch.blockRestarts(r, true)
	fail := func() {
		ch.blockRestarts(r, false)
		ch.end(r, "failed", `Upgrade "shop" failed`)
		if u.RollBack {
			ch.Busy = true
			ch.c.After(5*roundTrip, func() { ch.rollBack(r, u) })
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
func (ch *Chart) rollBack(failed *ChartRevision, u Upgrade) {
	good := ch.Deployed()
	description := fmt.Sprintf("Rollback to %d", good.Number)
	r := ch.begin(&ChartRevision{
		Values: good.Values, status: "pending-rollback", description: description, hooks: good.hooks, RollbackTo: good.Number,
	})
	for _, name := range ChartSources {
		ch.c.Trace.Hazard(name)
	}
	if u.RollbackFails {
		ch.c.After(roundTrip, func() {
			failed.status = "superseded"
			ch.store(failed)
			ch.end(r, "failed", `Rollback "shop" failed`)
		})
		return
	}
	ch.apply(r, u, func() { ch.end(r, "failed", `Release "shop" failed`) }, func() { ch.end(r, "deployed", description) })
}

// runHooks runs the hooks of an event that have not run yet.
func (ch *Chart) runHooks(r *ChartRevision, event string, fail, then func()) {
	i := slices.IndexFunc(r.hooks, func(h hook) bool { return h.event == event && h.phase == "" })
	if i < 0 {
		ch.c.After(roundTrip, then)
		return
	}
	h := &r.hooks[i]
	failed := func() {
		h.phase = "Failed"
		h.ended = ch.c.Now
		fail()
	}
	succeeded := func() {
		h.phase = "Succeeded"
		h.ended = ch.c.Now
		ch.runHooks(r, event, fail, then)
	}
	if h.source != (sourceref.Source{}) {
		ch.c.Remove(h.source) // The default policy of a hook is before-hook-creation.
	}
	h.phase = "Running"
	h.started = ch.c.Now
	ch.store(r)
	if h.AwaitsKICK {
		ch.blockHealthy(false)
	}
	ch.c.After(roundTrip+h.Duration, func() {
		switch {
		case h.source != (sourceref.Source{}):
			ch.write(h.source, r.Content[h.source])
			succeeded()
		case h.Fails:
			failed()
		case h.AwaitsKICK:
			ch.await((*Workload).Delivered, failed, succeeded)
		default:
			succeeded()
		}
	})
}

// apply writes the sources of the manifest, and then the workloads. It leaves the restartedAt annotation and the replicas alone.
func (ch *Chart) apply(r *ChartRevision, u Upgrade, fail, then func()) {
	c := ch.c
	for _, name := range ChartSources {
		if !ch.HookSources[name] {
			ch.write(name, r.Content[name])
		}
	}
	c.After(roundTrip+u.ApplyDelay, func() {
		for _, w := range ch.Workloads {
			if id := r.Templates[w]; id != w.Spec.ID.unstamped() {
				id.Stamp = w.Spec.ID.Stamp
				ch.appliedAt[w] = c.Second()
				w.UpdateSpec(func(s *WorkloadSpec) { s.ID = id })
			}
		}
		ch.blockRestarts(r, false)
		c.Logf("Helm has applied revision %d", r.Number)
		if u.Wait && ch.failsAtOnce() {
			fail()
			return
		}
		ch.await(func(w *Workload) bool { return !u.Wait || w.fullyAvailable() }, fail, then)
	})
}

// write gives a source the content of a revision.
func (ch *Chart) write(name sourceref.Source, data map[string]string) {
	changes := !maps.Equal(ch.c.PreviousContent(name, 0), data)
	if changes || ch.c.Sources[name] == nil {
		ch.written[name] = data
		ch.writtenAt[name] = ch.c.Second()
		ch.c.Write(name, data)
	}
}

// await waits until a condition is true for all workloads, or Helm times out.
func (ch *Chart) await(holds func(*Workload) bool, fail, then func()) {
	end := ch.c.Now.Add(helmTimeout)
	var poll func()
	poll = func() {
		switch {
		case !slices.ContainsFunc(ch.Workloads, func(w *Workload) bool { return !holds(w) }):
			then()
		case ch.c.Now.After(end):
			fail()
		default:
			ch.c.After(helmPoll, poll)
		}
	}
	poll()
}

// Delivered reports whether all Pods are ready, and have the current content of the chart's sources.
func (w *Workload) Delivered() bool {
	ofChart := func(name sourceref.Source) bool { return slices.Contains(ChartSources, name) }
	return w.fullyAvailable() && !slices.ContainsFunc(w.LackingSources(), ofChart)
}

// blockRestarts tells the judge whether Helm is about to change the templates that differ in a revision.
func (ch *Chart) blockRestarts(r *ChartRevision, blocks bool) {
	for _, w := range ch.Workloads {
		ch.c.Trace.block(w.Key, "Helm has yet to apply its template", blocks && r.Templates[w] != w.Spec.ID.unstamped())
	}
}
