package generator

import (
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// end stops the faults and opens the gates. It writes no source that has good content, because a further change would hide a loss. Neither
// does it touch an open policy, because that would hide a missing requeue.
// Only a history with a workload that stays broken does both.
func (g *Generator) end() {
	c := g.c
	c.FailOneIn = 0
	c.KubeletLag = 0
	c.DeniesRestarts = false
	for _, w := range c.Workloads {
		w.OnRestart = nil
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
	for _, name := range c.SortedSources() {
		g.writeCleanly(name, g.repair)
	}
	if g.hasWreck {
		g.rotateBeforeRepairs()
	}
	for _, w := range c.SortedWorkloads() {
		w.UpdateSpec(func(s *simulator.WorkloadSpec) {
			s.ID.ImageCrashes = false
			s.Partition = 0
			s.Replicas = max(1, s.Replicas)
		})
		w.Unblock()
	}
	if c.Chart != nil {
		c.Chart.Upgrade(simulator.Upgrade{Values: c.Chart.CurrentValues()})
	}
	for range 24 {
		g.passCalmly(20 * time.Minute)
		for _, w := range c.SortedWorkloads() {
			w.SetReleasePhase(simulator.Promoted)
			w.FollowAdvice()
			g.updateAwaitedCopy(w)
		}
	}
	c.Advance(time.Hour)
	g.trace.End = judge.End{At: c.Now, All: g.trace.All()}
	g.trace.End.WritesAtRest = g.writesAtRest(c.Managers[0])
}

// leaveOneManager leaves one healthy manager. It takes longer than any Job, any command of Helm and any failure of Flux.
func (g *Generator) leaveOneManager() {
	c := g.c
	for range 2 { // Killed managers are replaced, and a manager may be killed at a write in that time.
		c.Advance(time.Hour)
		for _, m := range c.Managers {
			m.BeforeWrite = nil
		}
	}
	for len(c.Managers) > 1 {
		c.Managers[1].Stop()
	}
}

// updateAwaitedCopy gives a copy new content if a request says that no canary is going to try the content that it has.
func (g *Generator) updateAwaitedCopy(w *simulator.Workload) {
	r := g.c.Objects.Request(w.Key)
	if r == nil {
		return
	}
	if ready := r.Status.Ready(); ready.Reason == v1alpha1.ReasonAwaitingCopy || strings.Contains(ready.Message, "update this copy") {
		g.c.Write(w.LocalSource(simulator.DB), g.newContent("a", "b", "c"))
	}
}

// writesAtRest counts KICK's writes while nothing happens, and it reconciles everything repeatedly.
func (g *Generator) writesAtRest(leader *runner.Manager) int {
	reconcileAll := func(then time.Duration) {
		for _, name := range g.c.SortedSources() {
			leader.Changes.Add(runner.SourceKey(name))
		}
		for _, w := range g.c.SortedWorkloads() {
			leader.Restarts.Add(runner.QueueKey(w.Key))
		}
		g.c.Advance(then)
	}
	reconcileAll(g.c.TTL + time.Hour) // The requests without a restart are gone by then, and the others stay for weeks.
	before := g.c.Writes
	for range 5 {
		reconcileAll(time.Minute)
	}
	return g.c.Writes - before
}
