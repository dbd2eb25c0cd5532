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
func (m *machine) actions() []action {
	repair := func(*rapid.T) func() { return m.repair }
	return slices.Concat(m.events(), []action{
		m.wait, m.wait, m.wait, m.kill, m.interpose, m.lateWrite, m.secondLeader, m.clock, m.policy, m.policy, m.removePolicy, m.deny,
		m.forgetRequest, m.ask, m.ask, m.replaceWorkload, m.relabelWorkload, m.strategy, m.pace, m.owner, m.orphan, repair,
		m.withdraw, m.declare, m.steer, m.editDuringStart, m.editDuringStart,
	})
}

// events lists the actions that may also happen between two writes of a manager.
func (m *machine) events() []action {
	return []action{
		m.edit, m.edit, m.edit, m.edit, m.edit, m.annotate, m.removeSource, m.relabelSource,
		m.nativeRollout, m.rollback, m.scale, m.losePod, m.crash, m.hang, m.pauseOrResume, m.steer, m.stripStamp, m.foreignStamp,
	}
}

func (m *machine) workload(t *rapid.T) *workload {
	all := m.c.sortedWorkloads()
	return all[rapid.IntRange(0, len(all)-1).Draw(t, "workload")]
}

func (m *machine) wait(t *rapid.T) func() {
	seconds := oneOf(t, "seconds", 1, 10, 65, 130, 900, 4000)
	return func() { m.c.pass(time.Duration(seconds) * time.Second) }
}

// edit changes the content of a source: a key anew, a key less, or all as it was before.
func (m *machine) edit(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	key := oneOf(t, "key", "a", "b", "c")
	how := oneOf(t, "how", "set", "set", "set", "remove", "back")
	return func() {
		data := m.c.former(name, 0)
		switch how {
		case "set":
			maps.Copy(data, m.fresh(key))
		case "remove":
			delete(data, key)
		case "back":
			data = m.c.former(name, 1)
		}
		m.c.write(name, data)
	}
}

func (m *machine) annotate(t *rapid.T) func() {
	name, byOwner := rapid.SampledFrom(allSources).Draw(t, "source"), rapid.Bool().Draw(t, "by the owner")
	return func() {
		if m.c.sources[name] != nil {
			m.c.annotate(name, byOwner)
		}
	}
}

// removeSource deletes a source, or creates it again as it was.
func (m *machine) removeSource(t *rapid.T) func() {
	name, again := rapid.SampledFrom(allSources).Draw(t, "source"), rapid.Bool().Draw(t, "at once again")
	return func() {
		if m.c.sources[name] != nil {
			m.c.remove(name)
			if !again {
				return
			}
		}
		m.c.write(name, m.c.former(name, 0))
	}
}

func (m *machine) relabelSource(t *rapid.T) func() {
	name := rapid.SampledFrom(allSources).Draw(t, "source")
	labels := rapid.SampledFrom([]map[string]string{{"tier": "db"}, {"tier": "db"}, {}, {"kick.dev/ignore": "true"}}).Draw(t, "labels")
	return func() {
		if m.c.sources[name] != nil {
			m.c.relabel(name, labels)
		}
	}
}

func (m *machine) nativeRollout(t *rapid.T) func() {
	w := m.workload(t)
	shape := rapid.IntRange(-len(shapes), len(shapes)-1).Draw(t, "shape")
	replicas := oneOf[int32](t, "replicas", -1, -1, -1, -1, 0, 1, 2, 3)
	return func() {
		w.bornFresh = false
		w.respec(func(s *workloadSpec) {
			s.id.image++
			if replicas >= 0 {
				s.replicas = replicas
			}
			if shape >= 0 {
				s.id.shape = shape
			}
		})
	}
}

func (m *machine) rollback(t *rapid.T) func() {
	w, back := m.workload(t), rapid.IntRange(1, 3).Draw(t, "revisions")
	return func() {
		if len(w.revisions) < back {
			return
		}
		w.bornFresh = false
		w.respec(func(s *workloadSpec) {
			restartAt := s.id.stamp
			if s.id = w.revisions[len(w.revisions)-back].id; w.isRollout() {
				s.id.stamp = restartAt
			}
		})
	}
}

func (m *machine) scale(t *rapid.T) func() {
	w, replicas := m.workload(t), oneOf[int32](t, "replicas", 0, 1, 2, 2, 3, 3)
	return func() { w.respec(func(s *workloadSpec) { s.replicas = replicas }); w.resync() }
}

func (m *machine) losePod(t *rapid.T) func() {
	w, i := m.workload(t), rapid.IntRange(0, 2).Draw(t, "Pod")
	return func() {
		if live := w.live(); i < len(live) {
			w.deletePod(live[i])
			w.resync()
		}
	}
}

func (m *machine) crash(t *rapid.T) func() { return m.strike(t, (*pod).crash) }

func (m *machine) hang(t *rapid.T) func() { return m.strike(t, (*pod).hang) }

// strike lets something happen to one container.
func (m *machine) strike(t *rapid.T, blow func(*pod, *container)) func() {
	w, i, j := m.workload(t), rapid.IntRange(0, 2).Draw(t, "Pod"), rapid.IntRange(0, 1).Draw(t, "container")
	return func() {
		if live := w.live(); i < len(live) && j < len(live[i].containers) {
			blow(live[i], live[i].containers[j])
		}
	}
}

// editDuringStart lets all containers of a workload start anew, and changes a source of theirs meanwhile. Independent actions would
// seldom come so close.
func (m *machine) editDuringStart(t *rapid.T) func() {
	w, which := m.workload(t), rapid.IntRange(0, 2).Draw(t, "use")
	blow := oneOf(t, "blow", (*pod).crash, (*pod).hang, func(p *pod, _ *container) { p.w.deletePod(p); p.w.resync() })
	delay := millis(t, "delay", 300, 1100, 2300, 10000)
	return func() {
		for _, p := range w.live() {
			for _, k := range p.containers {
				blow(p, k)
			}
		}
		m.c.pass(delay)
		if uses := w.uses(); len(uses) > 0 {
			m.c.write(uses[which%len(uses)].source, m.fresh("a", "b"))
		}
	}
}

func (m *machine) pauseOrResume(t *rapid.T) func() {
	w := m.workload(t)
	return func() {
		w.respec(func(s *workloadSpec) {
			s.paused = !s.paused && w.key.kind == v1alpha1.Deployment && len(w.revisions) > 0
		})
	}
}

func (m *machine) strategy(t *rapid.T) func() {
	w := m.workload(t)
	spec := drawSpec(t, w.key.kind)
	return func() {
		w.respec(func(s *workloadSpec) { s.onDelete, s.partition = spec.onDelete, spec.partition })
	}
}

func (m *machine) pace(t *rapid.T) func() {
	w := m.workload(t)
	pace := drawPace(t)
	return func() { w.pace = pace }
}

func (m *machine) stripStamp(t *rapid.T) func() {
	w := m.workload(t)
	return func() {
		w.bornFresh = false
		w.respec(func(s *workloadSpec) { s.id.stamp = "" })
	}
}

func (m *machine) foreignStamp(t *rapid.T) func() {
	w := m.workload(t)
	how := oneOf(t, "stamp", "kubectl", "2100-01-01T00:00:00Z", "yesterday")
	return func() {
		stamp := how
		if how == "kubectl" {
			stamp = m.c.second().Format(time.RFC3339)
		}
		if how == "yesterday" && w.isRollout() { // Its CRD admits only times.
			stamp = m.c.second().AddDate(0, 0, -1).Format(time.RFC3339)
		}
		w.bornFresh = false
		w.respec(func(s *workloadSpec) { s.id.stamp = stamp })
	}
}

func (m *machine) policy(t *rapid.T) func() {
	name, spec := oneOf(t, "name", "first", "first", "second"), drawPolicy(t)
	return func() { m.c.editPolicy(name, func(p *v1alpha1.KickPolicySpec) { *p = spec }) }
}

func (m *machine) removePolicy(t *rapid.T) func() {
	name := oneOf(t, "name", "first", "second", "second")
	return func() { m.c.deletePolicy(name) }
}

func (m *machine) relabelWorkload(t *rapid.T) func() {
	w := m.workload(t)
	labels := map[string]string{"app": oneOf(t, "app", "web", "web", "other")}
	return func() {
		w.labels, w.bornFresh, w.rescopedAt = labels, false, m.c.now
		w.moved()
	}
}

func (m *machine) replaceWorkload(t *rapid.T) func() {
	w := m.workload(t)
	spec, pace := drawSpec(t, w.key.kind), drawPace(t)
	return func() {
		m.c.destroy(w)
		m.c.create(w.key, spec, pace)
	}
}

// orphan recreates a workload around its Pods, sometimes with another template.
func (m *machine) orphan(t *rapid.T) func() {
	w := m.workload(t)
	image := rapid.IntRange(0, 3).Draw(t, "image")
	away := millis(t, "away", 0, 400, 3000)
	return func() {
		if m.c.workloads[w.key] != w {
			return
		}
		m.c.orphan(w)
		m.c.pass(away)
		spec := w.spec
		if image == 0 {
			spec.id.image++
		}
		heir := m.c.create(w.key, spec, w.pace)
		heir.bornFresh = false
		heir.takeOver(w)
	}
}

func (m *machine) deny(t *rapid.T) func() {
	denies := oneIn(t, "deny", 4)
	return func() { m.c.deny(denies) }
}
