package generator

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// This file has what users and their tools do to workloads, Pods and requests.

// deploy applies a new image, which may not exist. The new template may read another key.
func (g *Generator) deploy(t *rapid.T) func() {
	w := g.workload(t)
	missing := oneIn(t, "image is missing", 15)
	otherKey := map[int]int{simulator.ReadsKeyA: simulator.ReadsKeyB, simulator.ReadsKeyB: simulator.ReadsKeyA}
	return func() {
		w.UpdateSpec(func(s *simulator.WorkloadSpec) {
			if layout, has := otherKey[s.ID.Layout]; has && g.extraDraws.IntN(2) == 0 {
				s.ID.Layout = layout
			}
			s.ID.Image++
			s.ID.ImageMissing = missing
		})
	}
}

func (g *Generator) deployBetweenWrites(t *rapid.T) func() {
	writes := rapid.IntRange(1, 3).Draw(t, "writes")
	event := oneOf(t, "event", g.deploy, g.togglePause, g.scale)(t)
	return func() {
		for _, leader := range g.c.Managers {
			leader.BeforeWrite = runner.AtCall(writes, event)
		}
	}
}

func (g *Generator) promoteOrAbort(t *rapid.T) func() {
	w := g.workload(t)
	next := oneOf(t, "release", simulator.Promoted, simulator.Promoted, simulator.Aborted)
	return func() { w.SetReleasePhase(next) }
}

func (g *Generator) scale(t *rapid.T) func() {
	w := g.workload(t)
	replicas := oneOf[int32](t, "replicas", 1, 2, 3)
	return func() { w.UpdateSpec(func(s *simulator.WorkloadSpec) { s.Replicas = max(replicas, s.Partition+1) }) }
}

// rotateAndScale writes a value that may break one Pod of each workload. An autoscaler adds Pods during the next rollout of each workload,
// during its soak, or when it is stuck.
func (g *Generator) rotateAndScale(t *rapid.T) func() {
	name := oneOf(t, "source", g.workload(t).Sources()...)
	flaw := oneOf(t, "flaw", simulator.NoDefect,
		simulator.InOnePod+simulator.Crashes, simulator.InOnePod+simulator.Exits, simulator.InOnePod+simulator.StaysNotReady)
	delay := millis(t, "scale after", 500, 5000, 14000, 40000, 100000, 200000, 300000)
	added := oneOf[int32](t, "added Pods", 1, 3)
	return func() {
		for _, w := range g.c.Workloads {
			w.OnRestart = func() {
				w.OnRestart = nil
				g.c.After(delay, func() { w.ScaleTo(min(4, w.Spec.Replicas+added)) })
			}
		}
		g.writeCleanly(name, func(data map[string]string) {
			g.repair(data)
			data["a"] = g.newContent("a")["a"] + string(flaw)
		})
		g.c.Advance(delay + time.Minute)
	}
}

func (g *Generator) togglePause(t *rapid.T) func() {
	w := g.workload(t)
	pauses := oneIn(t, "pauses", 3) && w.Key.Kind == v1alpha1.Deployment
	return func() { w.UpdateSpec(func(s *simulator.WorkloadSpec) { s.Paused = pauses }) }
}

func (g *Generator) undoRestart(t *rapid.T) func() {
	w := g.workload(t)
	rarely := oneIn(t, "undo", 3)
	return func() {
		if rarely {
			w.UpdateSpec(func(s *simulator.WorkloadSpec) { s.ID.Stamp = "" })
		}
	}
}

// applyOldPlan is Terraform, which plans now and applies later. It scales the workload, and writes back the stamp that it saw.
func (g *Generator) applyOldPlan(t *rapid.T) func() {
	w := g.workload(t)
	delay := millis(t, "apply after", 3000, 20000, 50000, 100000)
	return func() {
		stamp := w.Spec.ID.Stamp
		g.c.After(delay, func() {
			if w.Key.Kind == v1alpha1.Deployment {
				w.WriteBack("terraform", stamp, w.Spec.Replicas%3+1)
			}
		})
	}
}

// exhaustNodes lets the new Pods of a workload wait for an autoscaler, for the next minute.
func (g *Generator) exhaustNodes(t *rapid.T) func() {
	w := g.workload(t)
	wait := millis(t, "wait for a node", 70000, 150000)
	return func() {
		if usual := w.Timing.Schedule; usual < time.Minute {
			w.Timing.Schedule = wait
			g.c.After(time.Minute, func() { w.Timing.Schedule = usual })
		}
	}
}

func (g *Generator) deletePod(t *rapid.T) func() {
	return g.onContainer(t, func(p *simulator.Pod, _ *simulator.Container) { p.Evict() })
}

func (g *Generator) crash(t *rapid.T) func() { return g.onContainer(t, (*simulator.Pod).Crash) }

func (g *Generator) hang(t *rapid.T) func() { return g.onContainer(t, (*simulator.Pod).Hang) }

// onContainer applies a fault to one container.
func (g *Generator) onContainer(t *rapid.T, fault func(*simulator.Pod, *simulator.Container)) func() {
	w := g.workload(t)
	i := rapid.IntRange(0, 2).Draw(t, "Pod")
	j := rapid.IntRange(0, 1).Draw(t, "container")
	return func() {
		if live := w.Live(); i < len(live) && j < len(live[i].Containers) {
			fault(live[i], live[i].Containers[j])
		}
	}
}

func (g *Generator) followAdvice(t *rapid.T) func() { return g.workload(t).FollowAdvice }

// askForRestart asks for a manual restart. It has an override only where the cluster policy does not yield to one.
func (g *Generator) askForRestart(t *rapid.T) func() {
	w := g.workload(t)
	if oneIn(t, "redirected", 4) {
		return func() { g.c.Redirect(w) }
	}
	override := g.fixed.OverrideRight == v1alpha1.OverrideInCluster && g.c.Chart == nil && rapid.Bool().Draw(t, "override")
	return func() {
		if override {
			g.trace.Act(w, judge.Overrode)
		}
		w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(g.c.Now), RequestedBy: "alice", Override: override})
	}
}

func (g *Generator) dropRequest(t *rapid.T) func() { return g.workload(t).DeleteRequest }

// stopFailed scales a workload whose restart has failed to zero, and deletes its request. A later action may scale it up again.
func (g *Generator) stopFailed(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		if r := g.c.Objects.Request(w.Key); r != nil && r.Status.Phase == v1alpha1.PhaseFailed {
			g.c.Advance(time.Minute)
			w.UpdateSpec(func(s *simulator.WorkloadSpec) { s.Replicas = 0 })
			w.DeleteRequest()
		}
	}
}
