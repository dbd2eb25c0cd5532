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

// actions lists all that may happen. An action that is listed twice happens twice as often.
func (m *actor) actions() []action {
	repair := func(*rapid.T) func() { return m.removeBlockers }
	return slices.Concat(m.concurrentActions(), []action{
		m.wait, m.wait, m.wait, m.kill, m.betweenWrites, m.delayWrite, m.secondLeader, m.skewClock, m.writePolicy, m.writePolicy, m.removePolicy, m.denyRestarts,
		m.deleteRequest, m.manualRestart, m.manualRestart, m.replaceWorkload, m.relabelWorkload, m.changeStrategy, m.changeTiming, m.changeFluxState, m.orphan, repair,
		m.withdrawManualRestarts, m.setExtraSource, m.changeRelease, m.editDuringStart, m.editDuringStart,
	})
}

// concurrentActions lists the actions that may also happen between two writes of a manager.
func (m *actor) concurrentActions() []action {
	return []action{
		m.edit, m.edit, m.edit, m.edit, m.edit, m.annotate, m.removeSource, m.relabelSource,
		m.nativeRollout, m.rollback, m.scale, m.deletePod, m.crash, m.hang, m.pauseOrResume, m.changeRelease, m.removeStamp, m.externalRestart,
	}
}

func (m *actor) workload(t *rapid.T) *workload {
	all := m.c.sortedWorkloads()
	return all[rapid.IntRange(0, len(all)-1).Draw(t, "workload")]
}

func (m *actor) wait(t *rapid.T) func() {
	seconds := oneOf(t, "seconds", 1, 10, 65, 130, 900, 4000)
	return func() { m.c.advance(time.Duration(seconds) * time.Second) }
}

// edit changes the content of a source: a key anew, a key less, or all as it was before.
func (m *actor) edit(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	key := oneOf(t, "key", "a", "b", "c")
	how := oneOf(t, "how", "set", "set", "set", "remove", "back")
	return func() {
		data := m.c.previousContent(name, 0)
		switch how {
		case "set":
			maps.Copy(data, m.newContent(key))
		case "remove":
			delete(data, key)
		case "back":
			data = m.c.previousContent(name, 1)
		}
		m.c.write(name, data)
	}
}

func (m *actor) annotate(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	byOwner := rapid.Bool().Draw(t, "by the owner")
	return func() {
		if m.c.sources[name] != nil {
			m.c.annotate(name, byOwner)
		}
	}
}

// removeSource deletes a source, or creates it again as it was.
func (m *actor) removeSource(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	again := rapid.Bool().Draw(t, "at once again")
	return func() {
		if m.c.sources[name] != nil {
			m.c.remove(name)
			if !again {
				return
			}
		}
		m.c.write(name, m.c.previousContent(name, 0))
	}
}

func (m *actor) relabelSource(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	labels := rapid.SampledFrom([]map[string]string{{"tier": "db"}, {"tier": "db"}, {}, {"kick.dev/ignore": "true"}}).Draw(t, "labels")
	return func() {
		if m.c.sources[name] != nil {
			m.c.relabel(name, labels)
		}
	}
}

func (m *actor) nativeRollout(t *rapid.T) func() {
	w := m.workload(t)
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

func (m *actor) rollback(t *rapid.T) func() {
	w := m.workload(t)
	back := rapid.IntRange(1, 3).Draw(t, "revisions")
	return func() {
		if len(w.revisions) < back {
			return
		}
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) {
			restartAt := s.id.stamp
			if s.id = w.revisions[len(w.revisions)-back].id; w.isArgoRollout() {
				s.id.stamp = restartAt
			}
		})
	}
}

func (m *actor) scale(t *rapid.T) func() {
	w := m.workload(t)
	replicas := oneOf[int32](t, "replicas", 0, 1, 2, 2, 3, 3)
	return func() { w.updateSpec(func(s *workloadSpec) { s.replicas = replicas }); w.resync() }
}

func (m *actor) deletePod(t *rapid.T) func() {
	w := m.workload(t)
	i := rapid.IntRange(0, 2).Draw(t, "Pod")
	return func() {
		if live := w.live(); i < len(live) {
			w.deletePod(live[i])
			w.resync()
		}
	}
}

func (m *actor) crash(t *rapid.T) func() { return m.onContainer(t, (*pod).crash) }

func (m *actor) hang(t *rapid.T) func() { return m.onContainer(t, (*pod).hang) }

// onContainer lets something happen to one container.
func (m *actor) onContainer(t *rapid.T, fault func(*pod, *container)) func() {
	w := m.workload(t)
	i := rapid.IntRange(0, 2).Draw(t, "Pod")
	j := rapid.IntRange(0, 1).Draw(t, "container")
	return func() {
		if live := w.live(); i < len(live) && j < len(live[i].containers) {
			fault(live[i], live[i].containers[j])
		}
	}
}

// editDuringStart lets all containers of a workload start anew, and changes a source of theirs meanwhile. Independent actions would
// seldom come so close.
func (m *actor) editDuringStart(t *rapid.T) func() {
	w := m.workload(t)
	which := rapid.IntRange(0, 2).Draw(t, "use")
	fault := oneOf(t, "blow", (*pod).crash, (*pod).hang, func(p *pod, _ *container) { p.w.deletePod(p); p.w.resync() })
	delay := millis(t, "delay", 300, 1100, 2300, 10000)
	return func() {
		for _, p := range w.live() {
			for _, k := range p.containers {
				fault(p, k)
			}
		}
		m.c.advance(delay)
		if uses := w.uses(); len(uses) > 0 {
			m.c.write(uses[which%len(uses)].source, m.newContent("a", "b"))
		}
	}
}

func (m *actor) pauseOrResume(t *rapid.T) func() {
	w := m.workload(t)
	return func() {
		w.updateSpec(func(s *workloadSpec) {
			s.paused = !s.paused && w.key.kind == v1alpha1.Deployment && len(w.revisions) > 0
		})
	}
}

func (m *actor) changeStrategy(t *rapid.T) func() {
	w := m.workload(t)
	spec := drawSpec(t, w.key.kind)
	return func() {
		w.updateSpec(func(s *workloadSpec) {
			s.onDelete = spec.onDelete
			s.partition = spec.partition
		})
	}
}

func (m *actor) changeTiming(t *rapid.T) func() {
	w := m.workload(t)
	timing := drawTiming(t)
	return func() { w.timing = timing }
}

func (m *actor) removeStamp(t *rapid.T) func() {
	w := m.workload(t)
	return func() {
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) { s.id.stamp = "" })
	}
}

func (m *actor) externalRestart(t *rapid.T) func() {
	w := m.workload(t)
	how := oneOf(t, "stamp", "kubectl", "2100-01-01T00:00:00Z", "yesterday")
	return func() {
		stamp := how
		if how == "kubectl" {
			stamp = m.c.second().Format(time.RFC3339)
		}
		if how == "yesterday" && w.isArgoRollout() { // Its CRD admits only times.
			stamp = m.c.second().AddDate(0, 0, -1).Format(time.RFC3339)
		}
		w.expectNoRequest = false
		w.updateSpec(func(s *workloadSpec) { s.id.stamp = stamp })
	}
}

func (m *actor) writePolicy(t *rapid.T) func() {
	name := oneOf(t, "name", "first", "first", "second")
	spec := drawPolicy(t)
	return func() { m.c.editPolicy(name, func(p *v1alpha1.KickPolicySpec) { *p = spec }) }
}

func (m *actor) removePolicy(t *rapid.T) func() {
	name := oneOf(t, "name", "first", "second", "second")
	return func() { m.c.deletePolicy(name) }
}

func (m *actor) relabelWorkload(t *rapid.T) func() {
	w := m.workload(t)
	labels := map[string]string{"app": oneOf(t, "app", "web", "web", "other")}
	return func() {
		w.labels = labels
		w.expectNoRequest = false
		w.scopeChangedAt = m.c.now
		w.store()
	}
}

func (m *actor) replaceWorkload(t *rapid.T) func() {
	w := m.workload(t)
	spec := drawSpec(t, w.key.kind)
	timing := drawTiming(t)
	return func() {
		m.c.deleteWorkload(w)
		m.c.create(w.key, spec, timing)
	}
}

// orphan recreates a workload around its Pods, sometimes with another template.
func (m *actor) orphan(t *rapid.T) func() {
	w := m.workload(t)
	image := rapid.IntRange(0, 3).Draw(t, "image")
	away := millis(t, "away", 0, 400, 3000)
	return func() {
		if m.c.workloads[w.key] != w {
			return
		}
		m.c.orphan(w)
		m.c.advance(away)
		spec := w.spec
		if image == 0 {
			spec.id.image++
		}
		successor := m.c.create(w.key, spec, w.timing)
		successor.expectNoRequest = false
		successor.adoptPods(w)
	}
}

func (m *actor) denyRestarts(t *rapid.T) func() {
	denies := oneIn(t, "deny", 4)
	return func() { m.c.setDenyRestarts(denies) }
}
