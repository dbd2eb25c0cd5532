package histories

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/request"
)

// action draws an event. The event runs at once or between two writes of a manager.
type action func(*rapid.T) func()

// actions lists all that may happen. An action that is listed twice happens twice as often.
func (m *machine) actions() []action {
	repair := func(*rapid.T) func() { return m.repair }
	return slices.Concat(m.events(), []action{
		m.wait, m.wait, m.wait, m.kill, m.interpose, m.lateWrite, m.secondLeader, m.clock, m.policy, m.policy, m.removePolicy, m.deny,
		m.forgetRequest, m.ask, m.ask, m.replaceWorkload, m.relabelWorkload, m.strategy, m.pace, m.owner, m.orphan, repair,
		m.withdraw,
	})
}

// events lists the actions that may also happen between two writes of a manager.
func (m *machine) events() []action {
	return []action{
		m.edit, m.edit, m.edit, m.edit, m.edit, m.annotate, m.removeSource, m.relabelSource,
		m.nativeRollout, m.rollback, m.scale, m.losePod, m.crash, m.pauseOrResume, m.stripStamp, m.foreignStamp,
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
		history := m.c.history[name]
		data := maps.Clone(history[len(history)-1].data)
		switch how {
		case "set":
			maps.Copy(data, m.fresh(key))
		case "remove":
			delete(data, key)
		case "back":
			data = history[max(0, len(history)-2)].data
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
		history := m.c.history[name]
		m.c.write(name, history[len(history)-1].data)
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
		w.respec(func(s *workloadSpec) { s.id = w.revisions[len(w.revisions)-back].id })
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

func (m *machine) crash(t *rapid.T) func() {
	w, i, j := m.workload(t), rapid.IntRange(0, 2).Draw(t, "Pod"), rapid.IntRange(0, 1).Draw(t, "container")
	return func() {
		if live := w.live(); i < len(live) && j < len(live[i].containers) {
			live[i].crash(live[i].containers[j])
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
		w.labels, w.bornFresh = labels, false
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
	return func() { m.c.denies = denies }
}

// forgetRequest deletes a request.
func (m *machine) forgetRequest(t *rapid.T) func() {
	key := m.workload(t).key
	return func() {
		m.judge.tell("the request of %s is deleted", key)
		m.c.drop(requestAddress(key))
	}
}

// ask requests a restart by hand.
func (m *machine) ask(t *rapid.T) func() {
	w, override := m.workload(t), rapid.Bool().Draw(t, "override")
	by := oneOf(t, "by", "alice", "alice", "bob")
	ahead := millis(t, "ahead", 0, 0, 0, 1300, -1300, 1900)
	return func() {
		wish := &v1alpha1.KickRequest{}
		if present := m.c.objects.request(w.key); present != nil {
			wish = present.DeepCopy()
		} else {
			wish.Namespace, wish.Name = namespace, requestAddress(w.key).name
			wish.Spec.TargetRef = v1alpha1.TargetRef{APIVersion: "apps/v1", Kind: w.key.kind, Name: w.key.name, UID: w.uid}
		}
		at := metav1.NewMicroTime(m.c.now.Add(ahead)) // by the person's clock
		if last := wish.Spec.Manual; last != nil && at.Before(&last.RequestedAt) {
			return // The webhook refuses that.
		}
		m.judge.tell("%s asks for a restart of %s, as of %s, override %v", by, w.key, at.Format(clockFormat), override)
		wish.Generation++
		wish.Spec.Manual = &v1alpha1.ManualRestart{RequestedAt: at, RequestedBy: by, Override: override}
		w.bornFresh = false
		m.c.put(wish)
	}
}

// withdraw takes back every restart by hand that has not begun.
func (m *machine) withdraw(*rapid.T) func() {
	return func() {
		for _, w := range m.c.sortedWorkloads() {
			if r := m.c.objects.request(w.key).DeepCopy(); r != nil && request.ManualWaits(r) {
				m.judge.tell("the restart of %s is withdrawn", w.key)
				r.Generation++
				r.Spec.Manual = nil
				m.c.touchedAt = m.c.now
				m.c.put(r)
			}
		}
	}
}

// atCall returns a hook that acts at its nth call.
func atCall(n int, do func()) func() {
	return func() {
		if n--; n == 0 {
			do()
		}
	}
}

// lateWrite delays one of the next writes of a manager on its way to the API server.
func (m *machine) lateWrite(t *rapid.T) func() {
	writes, delay := rapid.IntRange(1, 4).Draw(t, "writes"), millis(t, "delay", 30, 1500, 25000)
	return func() {
		if len(m.c.managers) > 0 {
			leader := m.c.managers[0]
			leader.beforeWrite = atCall(writes, func() {
				m.judge.tell("a write of %s takes %s", leader, delay)
				leader.stall(delay)
			})
		}
	}
}

// interpose lets something happen between two writes of the manager.
func (m *machine) interpose(t *rapid.T) func() {
	writes := rapid.IntRange(1, 4).Draw(t, "writes")
	event := oneOf(t, "event", m.events()...)(t)
	return func() {
		for _, leader := range m.c.managers {
			leader.beforeWrite = atCall(writes, event)
		}
	}
}

// kill ends a manager now or before one of its next writes, and starts a successor. The ledger may be lost in between.
func (m *machine) kill(t *rapid.T) func() {
	writes := rapid.IntRange(0, 5).Draw(t, "writes")
	down := time.Duration(oneOf(t, "down", 0, 3, 45, 1200)) * time.Second
	latency, skew := drawLatency(t), drawSkew(t)
	loss := oneIn(t, "ledger is lost", 10)
	return func() {
		if len(m.c.managers) == 0 {
			return
		}
		victim := m.c.managers[0]
		die := func() {
			victim.stop()
			m.c.after(down, func() {
				if loss && len(m.c.managers) == 0 {
					m.c.loseLedger()
				}
				m.c.startManager(latency, skew)
			})
		}
		if writes > 0 {
			victim.beforeWrite = atCall(writes, die)
			return
		}
		die()
	}
}

// secondLeader starts a second leader, or stops the older of two.
func (m *machine) secondLeader(t *rapid.T) func() {
	latency, skew := drawLatency(t), drawSkew(t)
	return func() {
		switch {
		case len(m.c.managers) == 1:
			m.c.startManager(latency, skew)
		case len(m.c.managers) > 1:
			m.c.managers[0].stop()
		}
	}
}

// clock sets the local clock of a manager, and how late its watches are.
func (m *machine) clock(t *rapid.T) func() {
	latency, skew := drawLatency(t), drawSkew(t)
	return func() {
		for _, leader := range m.c.managers {
			leader.latency, leader.skew = latency, skew
			m.judge.tell("%s has latency %s, skew %s", leader, latency, skew)
		}
	}
}
