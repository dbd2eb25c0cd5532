package histories

import (
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// action draws an event. The event runs at once or between two writes of a manager.
type action func(*rapid.T) func()

// actions lists everything that may happen in a history. An action that is listed twice happens twice as often.
func (a *actor) actions() []action {
	repair := func(*rapid.T) func() { return a.removeBlockers }
	return slices.Concat(a.concurrentActions(), []action{
		a.wait, a.wait, a.wait, a.kill, a.betweenWrites, a.delayWrite, a.secondLeader, a.skewClock,
		a.writePolicy, a.writePolicy, a.removePolicy, a.denyRestarts,
		a.deleteRequest, a.manualRestart, a.manualRestart,
		a.replaceWorkload, a.relabelWorkload, a.changeStrategy, a.changeTiming, a.changeFluxState, a.orphan, repair,
		a.withdrawManualRestarts, a.setExtraSource, a.changeRelease, a.editDuringStart, a.editDuringStart,
	})
}

// concurrentActions lists the actions that may also happen between two writes of a manager.
func (a *actor) concurrentActions() []action {
	return []action{
		a.edit, a.edit, a.edit, a.edit, a.edit, a.annotate, a.removeSource, a.relabelSource,
		a.nativeRollout, a.rollback, a.scale, a.deletePod, a.crash, a.hang, a.pauseOrResume, a.changeRelease, a.removeStamp, a.externalRestart,
	}
}

func (a *actor) workload(t *rapid.T) *workload {
	all := a.c.sortedWorkloads()
	return all[rapid.IntRange(0, len(all)-1).Draw(t, "workload")]
}

func (a *actor) wait(t *rapid.T) func() {
	seconds := oneOf(t, "seconds", 1, 10, 65, 130, 900, 4000)
	return func() { a.c.advance(time.Duration(seconds) * time.Second) }
}

// edit changes the content of a source: it sets a key, removes a key, or reverts the last change.
func (a *actor) edit(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	key := oneOf(t, "key", "a", "b", "c")
	how := oneOf(t, "how", "set", "set", "set", "remove", "back")
	return func() {
		data := a.c.previousContent(name, 0)
		switch how {
		case "set":
			maps.Copy(data, a.newContent(key))
		case "remove":
			delete(data, key)
		case "back":
			data = a.c.previousContent(name, 1)
		}
		a.c.write(name, data)
	}
}

func (a *actor) annotate(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	byOwner := rapid.Bool().Draw(t, "by the owner")
	return func() {
		if a.c.sources[name] != nil {
			a.c.annotate(name, byOwner)
		}
	}
}

// removeSource deletes a source, or creates it again as it was.
func (a *actor) removeSource(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	again := rapid.Bool().Draw(t, "at once again")
	return func() {
		if a.c.sources[name] != nil {
			a.c.remove(name)
			if !again {
				return
			}
		}
		a.c.write(name, a.c.previousContent(name, 0))
	}
}

func (a *actor) relabelSource(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	labels := rapid.SampledFrom([]map[string]string{{"tier": "db"}, {"tier": "db"}, {}, {"kick.dev/ignore": "true"}}).Draw(t, "labels")
	return func() {
		if a.c.sources[name] != nil {
			a.c.relabel(name, labels)
		}
	}
}

func (a *actor) nativeRollout(t *rapid.T) func() {
	w := a.workload(t)
	layout := rapid.IntRange(-len(podLayouts), len(podLayouts)-1).Draw(t, "shape")
	replicas := oneOf[int32](t, "replicas", -1, -1, -1, -1, 0, 1, 2, 3)
	return func() {
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) {
			s.id.image++
			if replicas >= 0 {
				s.replicas = replicas
			}
			if layout >= 0 {
				s.id.layout = layout
			}
		})
	}
}

func (a *actor) rollback(t *rapid.T) func() {
	w := a.workload(t)
	back := rapid.IntRange(1, 3).Draw(t, "revisions")
	return func() {
		if len(w.revisions) < back {
			return
		}
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) {
			restartAt := s.id.stamp
			s.id = w.revisions[len(w.revisions)-back].id
			if w.isArgoRollout() {
				s.id.stamp = restartAt
			}
		})
	}
}

func (a *actor) scale(t *rapid.T) func() {
	w := a.workload(t)
	replicas := oneOf[int32](t, "replicas", 0, 1, 2, 2, 3, 3)
	return func() { w.updateSpec(func(s *workloadSpec) { s.replicas = replicas }); w.resync() }
}

func (a *actor) deletePod(t *rapid.T) func() {
	w := a.workload(t)
	i := rapid.IntRange(0, 2).Draw(t, "Pod")
	return func() {
		if live := w.live(); i < len(live) {
			w.deletePod(live[i])
			w.resync()
		}
	}
}

func (a *actor) crash(t *rapid.T) func() { return a.onContainer(t, (*pod).crash) }

func (a *actor) hang(t *rapid.T) func() { return a.onContainer(t, (*pod).hang) }

// onContainer applies a fault to one container.
func (a *actor) onContainer(t *rapid.T, fault func(*pod, *container)) func() {
	w := a.workload(t)
	i := rapid.IntRange(0, 2).Draw(t, "Pod")
	j := rapid.IntRange(0, 1).Draw(t, "container")
	return func() {
		if live := w.live(); i < len(live) && j < len(live[i].containers) {
			fault(live[i], live[i].containers[j])
		}
	}
}

// editDuringStart restarts all containers of a workload, and changes one of their sources while they start. Independent actions would
// seldom happen so close together.
func (a *actor) editDuringStart(t *rapid.T) func() {
	w := a.workload(t)
	which := rapid.IntRange(0, 2).Draw(t, "use")
	fault := oneOf(t, "blow", (*pod).crash, (*pod).hang, func(p *pod, _ *container) { p.w.deletePod(p); p.w.resync() })
	delay := millis(t, "delay", 300, 1100, 2300, 10000)
	return func() {
		for _, p := range w.live() {
			for _, k := range p.containers {
				fault(p, k)
			}
		}
		a.c.advance(delay)
		if uses := w.uses(); len(uses) > 0 {
			a.c.write(uses[which%len(uses)].source, a.newContent("a", "b"))
		}
	}
}

func (a *actor) pauseOrResume(t *rapid.T) func() {
	w := a.workload(t)
	return func() {
		w.updateSpec(func(s *workloadSpec) {
			s.paused = !s.paused && w.key.kind == v1alpha1.Deployment && len(w.revisions) > 0
		})
	}
}

func (a *actor) changeStrategy(t *rapid.T) func() {
	w := a.workload(t)
	spec := drawSpec(t, w.key.kind)
	return func() {
		w.updateSpec(func(s *workloadSpec) {
			s.onDelete = spec.onDelete
			s.partition = spec.partition
		})
	}
}

func (a *actor) changeTiming(t *rapid.T) func() {
	w := a.workload(t)
	timing := drawTiming(t)
	return func() { w.timing = timing }
}

func (a *actor) removeStamp(t *rapid.T) func() {
	w := a.workload(t)
	return func() {
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) { s.id.stamp = "" })
	}
}

func (a *actor) externalRestart(t *rapid.T) func() {
	w := a.workload(t)
	how := oneOf(t, "stamp", "kubectl", "2100-01-01T00:00:00Z", "yesterday")
	return func() {
		stamp := how
		if how == "kubectl" {
			stamp = a.c.second().Format(time.RFC3339)
		}
		if how == "yesterday" && w.isArgoRollout() { // The CRD of a Rollout accepts only timestamps.
			stamp = a.c.second().AddDate(0, 0, -1).Format(time.RFC3339)
		}
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) { s.id.stamp = stamp })
	}
}

func (a *actor) writePolicy(t *rapid.T) func() {
	name := oneOf(t, "name", "first", "first", "second")
	spec := drawPolicy(t)
	return func() { a.c.editPolicy(name, func(p *v1alpha1.KickPolicySpec) { *p = spec }) }
}

func (a *actor) removePolicy(t *rapid.T) func() {
	name := oneOf(t, "name", "first", "second", "second")
	return func() { a.c.deletePolicy(name) }
}

func (a *actor) relabelWorkload(t *rapid.T) func() {
	w := a.workload(t)
	labels := map[string]string{"app": oneOf(t, "app", "web", "web", "other")}
	return func() {
		w.labels = labels
		w.expectNoRequest = false
		w.scopeChangedAt = a.c.now
		w.store()
	}
}

func (a *actor) replaceWorkload(t *rapid.T) func() {
	w := a.workload(t)
	spec := drawSpec(t, w.key.kind)
	timing := drawTiming(t)
	return func() {
		a.c.deleteWorkload(w)
		a.c.create(w.key, spec, timing)
	}
}

// orphan deletes a workload without its Pods and creates it again, sometimes with another template.
func (a *actor) orphan(t *rapid.T) func() {
	w := a.workload(t)
	image := rapid.IntRange(0, 3).Draw(t, "image")
	away := millis(t, "away", 0, 400, 3000)
	return func() {
		if a.c.workloads[w.key] != w {
			return
		}
		a.c.orphan(w)
		a.c.advance(away)
		spec := w.spec
		if image == 0 {
			spec.id.image++
		}
		successor := a.c.create(w.key, spec, w.timing)
		successor.expectNoRequest = false
		successor.adoptPods(w)
	}
}

func (a *actor) denyRestarts(t *rapid.T) func() {
	denies := oneIn(t, "deny", 4)
	return func() { a.c.setDenyRestarts(denies) }
}
