package histories

import (
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/judge"
)

// end stops the faults and opens the gates. It writes no source that has good content, because a further change would hide a loss. Neither
// does it touch an open policy, because that would hide a missing requeue. Only a history with a wreck does both.
func (g *generator) end() {
	c := g.c
	c.failOneIn = 0
	c.kubeletLag = 0
	c.deniesRestarts = false
	for _, w := range c.workloads {
		w.onRestart = nil
	}
	g.leaveOneManager()
	if noted := g.trace.Policies[len(g.trace.Policies)-1]; noted.Suspended || noted.DryRun {
		spec := g.policy
		noted.Suspended = false
		noted.DryRun = false
		spec.Suspend = false
		spec.DryRun = false
		g.applyPolicy(spec, noted)
	}
	for _, name := range c.sortedSources() {
		g.writeCleanly(name, g.repair)
	}
	if g.hasWreck {
		g.rotateBeforeRepairs()
	}
	for _, w := range c.sortedWorkloads() {
		w.updateSpec(func(s *workloadSpec) {
			s.id.imageCrashes = false
			s.partition = 0
			s.replicas = max(1, s.replicas)
		})
		w.unblock()
	}
	if c.chart != nil {
		c.chart.upgrade(upgrade{values: c.chart.currentValues()})
	}
	for range 24 {
		g.passCalmly(20 * time.Minute)
		for _, w := range c.sortedWorkloads() {
			w.setReleasePhase(promoted)
			w.followAdvice()
			g.updateAwaitedCopy(w)
		}
	}
	c.advance(time.Hour)
	g.trace.End = judge.End{At: c.now, All: g.trace.all()}
	g.trace.End.WritesAtRest = g.writesAtRest(c.managers[0])
}

// leaveOneManager leaves one healthy manager. It takes longer than any Job, any command of Helm and any failure of Flux.
func (g *generator) leaveOneManager() {
	c := g.c
	for range 2 { // Killed managers are replaced, and a manager may be killed at a write in that time.
		c.advance(time.Hour)
		for _, m := range c.managers {
			m.beforeWrite = nil
		}
	}
	for len(c.managers) > 1 {
		c.managers[1].stop()
	}
}

// updateAwaitedCopy gives a copy new content if a request says that no canary is going to try the content that it has.
func (g *generator) updateAwaitedCopy(w *workload) {
	r := g.c.objects.request(w.key)
	if r == nil {
		return
	}
	if ready := r.Status.Ready(); ready.Reason == v1alpha1.ReasonAwaitingCopy || strings.Contains(ready.Message, "update this copy") {
		g.c.write(w.localSource(db), g.newContent("a", "b", "c"))
	}
}

// writesAtRest counts KICK's writes while nothing happens, and it reconciles everything repeatedly.
func (g *generator) writesAtRest(leader *manager) int {
	reconcileAll := func(then time.Duration) {
		for _, name := range g.c.sortedSources() {
			leader.changes.Add(sourceKey(name))
		}
		for _, w := range g.c.sortedWorkloads() {
			leader.restarts.Add(queueKey(w.key))
		}
		g.c.advance(then)
	}
	reconcileAll(g.c.ttl + time.Hour) // The requests without a restart are gone by then, and the others stay for weeks.
	before := g.c.writes
	for range 5 {
		reconcileAll(time.Minute)
	}
	return g.c.writes - before
}
