package histories

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// People deploy and make mistakes under the default policy, while a Secret is renewed and an autoscaler works. Besides all other promises,
// KICK's own waits end (I10), and no change goes out before its release (I11).
func TestRandomHistoriesOfDeploys(t *testing.T) {
	all := newTally()
	rapid.Check(t, func(t *rapid.T) {
		m := newTeam(t)
		tools := []func(*rapid.T) []action{m.withKubectl, m.withRollouts, m.withHelm, m.withHelm}
		common := []action{m.edit, m.typo, m.renew, m.autoscale, m.losePod, m.kill, m.leave, m.leave}
		actions := append(oneOf(t, "tool", tools...)(t), common...)
		m.start(t)
		for range 12 {
			oneOf(t, "action", actions...)(t)()
			m.c.pass(millis(t, "pause", 90, 1300, 7000, 20000, 45000, 100000))
		}
		m.finish()
		all.add(m.judge)
	})
	all.check(t)
}

// team acts on a cluster as its developers do.
type team struct {
	*machine
	// renewing and scaling are true while the Secret mail is renewed and an autoscaler works. Both stop once the team has finished.
	renewing, scaling, finished bool
}

func newTeam(t *rapid.T) *team {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	m := &team{machine: &machine{judge: c.judge, c: c}}
	c.pass(500 * time.Microsecond) // No date could order a start and a change that both fall on a full second.
	for _, name := range allSources {
		c.write(name, m.fresh("a", "b"))
	}
	c.pass(time.Minute)
	return m
}

// add creates a workload that reads the Secret db, and whose Pods start within seconds.
func (m *team) add(t *rapid.T, kind v1alpha1.WorkloadKind) *workload {
	spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2, 2, 3), id: templateID{shape: oneOf(t, "shape", 0, 1, 2, 3, 4, 5)}}
	if kind == v1alpha1.ArgoRollout {
		spec.replicas++
	}
	pace := brisk
	pace.boot = millis(t, "boot", 1000, 1000, 6000)
	w := m.c.create(workloadKey{kind, fmt.Sprintf("web%d", len(m.c.workloads))}, spec, pace)
	w.parallel = rapid.Bool().Draw(t, "parallel")
	return w
}

// addPair creates two workloads. The second may be a client of the first.
func (m *team) addPair(t *rapid.T) (first, second *workload) {
	first, second = m.add(t, oneOf(t, "kind", everyKind...)), m.add(t, oneOf(t, "kind", everyKind...))
	if !oneIn(t, "no client", 3) {
		second.server = first
	}
	return first, second
}

func (m *team) withKubectl(t *rapid.T) []action {
	m.addPair(t)
	return []action{m.deploy, m.deploy, m.edit, m.typo}
}

func (m *team) withHelm(t *rapid.T) []action {
	first, second := m.addPair(t)
	m.c.install(map[deps.Source]bool{db: oneIn(t, "Secret is a hook", 4), cfg: oneIn(t, "ConfigMap is a hook", 2)}, first, second)
	return []action{m.upgrade, m.upgrade, m.upgrade, m.upgrade, m.leave}
}

func (m *team) withRollouts(t *rapid.T) []action {
	m.add(t, v1alpha1.ArgoRollout)
	return []action{m.deploy, m.deploy, m.deploy, m.decide, m.decide}
}

// start installs KICK, with the values that the API server gives an empty policy.
func (m *team) start(t *rapid.T) {
	m.c.pass(time.Hour)
	m.c.editPolicy("all", func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.Kinds = withRollouts
		p.Restart = v1alpha1.Restart{
			QuietPeriod: &v1alpha1.Duration{Duration: defaultQuiet}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
			MinInterval: &v1alpha1.Duration{Duration: defaultInterval}, RolloutDeadline: &v1alpha1.Duration{Duration: 15 * time.Minute},
		}
	})
	m.c.startManager(drawPromptLatency(t), 0)
	m.c.pass(time.Minute)
	m.judge.watchWaits(func() bool { return !m.finished })
}

func drawPromptLatency(t *rapid.T) time.Duration { return millis(t, "latency", 0, 40, 900) }

// leave lets nobody act for some minutes.
func (m *team) leave(t *rapid.T) func() {
	minutes := oneOf(t, "minutes", 2, 6, 9)
	return func() { m.c.pass(time.Duration(minutes) * time.Minute) }
}

// kill ends the manager at one of its next writes. Its successor takes over within seconds.
func (m *team) kill(t *rapid.T) func() {
	return m.killAt(rapid.IntRange(1, 5).Draw(t, "writes"), millis(t, "down", 0, 3000, 17000), drawPromptLatency(t))
}

func (m *machine) killAt(writes int, down, latency time.Duration) func() {
	return func() {
		for _, victim := range m.c.managers {
			victim.beforeWrite = atCall(writes, func() {
				victim.stop()
				m.c.after(down, func() { m.c.startManager(latency, 0) })
			})
		}
	}
}

// content is new content, which may have a flaw.
func (m *team) content(f flaw) map[string]string {
	data := m.fresh("a", "b")
	data["a"] += string(f)
	return data
}

func (m *team) write(name deps.Source, data map[string]string) {
	if m.c.sources[name] == nil {
		return // Helm is replacing a hook.
	}
	m.c.write(name, data)
	m.judge.edited()
	if ch := m.c.chart; ch != nil && ch.busy {
		ch.amended[name] = m.c.content(name).version
	}
}

func (m *team) edit(t *rapid.T) func() {
	name := oneOf(t, "source", chartSources...)
	return func() { m.write(name, m.content(flawless)) }
}

// typo writes bad content, and corrects it later. The correction may restore the former content.
func (m *team) typo(t *rapid.T) func() {
	name, f := oneOf(t, "source", db, db, cfg), oneOf(t, "flaw", crashes, unready)
	noticed, restores := millis(t, "noticed", 3000, 30000, 30000, 200000), rapid.Bool().Draw(t, "restores")
	return func() {
		correction := m.c.former(name, 0)
		if !restores || flawed(correction) {
			correction = m.content(flawless)
		}
		m.write(name, m.content(f))
		m.c.after(noticed, func() {
			if flawed(m.c.former(name, 0)) {
				m.write(name, correction)
			}
		})
	}
}

// every repeats an event for twenty minutes, unless it is being repeated already.
func (m *team) every(period time.Duration, running *bool, do func()) {
	if *running {
		return
	}
	end := m.c.now.Add(20 * time.Minute)
	var repeat func()
	repeat = func() {
		if *running = !m.finished && m.c.now.Before(end); *running {
			do()
			m.c.after(period, repeat)
		}
	}
	repeat()
}

// renew replaces the Secret mail regularly, more slowly than the minimum interval.
func (m *team) renew(t *rapid.T) func() {
	period := millis(t, "period", 40000, 40000, 70000, 240000)
	return func() { m.every(period, &m.renewing, func() { m.c.write(mail, m.fresh("a", "b")) }) }
}

// autoscale moves the replicas of a workload up and down.
func (m *team) autoscale(t *rapid.T) func() {
	w, period := m.workload(t), millis(t, "period", 15000, 60000, 150000)
	steps, i := oneOf(t, "replicas", []int32{3, 4, 3, 2}, []int32{4, 2}, []int32{2, 1}), 0
	return func() {
		m.every(period, &m.scaling, func() {
			w.respec(func(s *workloadSpec) { s.replicas = steps[i%len(steps)] })
			i++
		})
	}
}

// deploy applies a new image, which may not exist. The same apply may change a source, just before or after the workload.
func (m *team) deploy(t *rapid.T) func() {
	w, missing := m.workload(t), oneIn(t, "image is missing", 5)
	name, f := oneOf(t, "source", db, db, cfg, deps.Source{}), oneOf(t, "flaw", flawless, flawless, flawless, flawless, crashes, unready)
	sourceFirst, apart := rapid.Bool().Draw(t, "source first"), millis(t, "apart", 20, 300, 2000)
	image := func() { m.setImage(w, missing) }
	if name == (deps.Source{}) {
		return image
	}
	first, second := image, func() { m.write(name, m.content(f)) }
	if sourceFirst {
		first, second = second, first
	}
	return func() {
		first()
		m.c.pass(apart)
		second()
		if w.isRollout() {
			w.withhold(name)
		}
	}
}

func (m *team) setImage(w *workload, missing bool) {
	m.values++
	w.bornFresh, w.deployedAt = false, m.c.now
	w.respec(func(s *workloadSpec) { s.id.image, s.id.missing = m.values, missing })
	m.judge.touch()
}

// decide promotes or aborts the release of a Rollout.
func (m *team) decide(t *rapid.T) func() {
	w, next := m.workload(t), oneOf(t, "release", promoted, aborted)
	return func() {
		w.steer(next)
		m.judge.touch()
	}
}

// upgrade runs helm upgrade with new content, new images or both. A client has a checksum of the password, for which a new image stands.
func (m *team) upgrade(t *rapid.T) func() {
	ch, lasts := m.c.chart, millis(t, "hook", 2000, 20000, 100000)
	u := upgrade{
		values: ch.present(), between: millis(t, "between", 0, 0, 1500, 8000),
		pre:  oneOf(t, "pre-hook", job{}, job{}, job{lasts: lasts}, job{lasts: lasts}, job{lasts: lasts, fails: true}),
		post: oneOf(t, "post-hook", job{}, job{}, job{}, job{lasts: lasts}, job{lasts: lasts, fails: true}, job{awaitsKICK: true}),
	}
	u.rollBack = rapid.Bool().Draw(t, "rollback on failure")
	u.wait = u.rollBack || rapid.Bool().Draw(t, "wait")
	for _, name := range chartSources {
		if !oneIn(t, "same content", 3) {
			u.content[name] = m.content(oneOf(t, "flaw", flawless, flawless, flawless, flawless, flawless, flawless, crashes, unready))
		}
	}
	for _, w := range ch.workloads {
		checksum := w.server != nil && u.content[db]["a"] != m.c.former(db, 0)["a"]
		if m.values++; oneIn(t, "new image", 3) || checksum {
			u.templates[w] = templateID{shape: w.spec.id.shape, image: m.values, missing: oneIn(t, "image is missing", 8)}
		}
	}
	patient := rapid.Bool().Draw(t, "nobody acts meanwhile")
	return func() {
		if ch.upgrade(u); patient {
			m.awaitHelm()
		}
	}
}

func (m *team) awaitHelm() {
	for m.c.chart != nil && m.c.chart.busy {
		m.c.pass(10 * time.Second)
	}
}

// finish corrects the content and leaves KICK alone. Then a good release fixes what only people can fix, and the history settles.
func (m *team) finish() {
	c := m.c
	m.awaitHelm()
	for _, name := range chartSources {
		if flawed(c.former(name, 0)) {
			m.write(name, m.content(flawless))
		}
	}
	c.pass(deliveryTime + longestInterval + time.Minute)
	m.finished = true
	m.releaseGoodImages()
	for range 4 { // A client may wait for a server whose Pod is deleted in the same round.
		c.pass(3 * time.Minute)
		m.deleteUnreadyPods()
	}
	m.settle()
}

// deleteUnreadyPods helps StatefulSets and Rollouts, whose controllers do not replace such Pods.
func (m *team) deleteUnreadyPods() {
	for _, w := range m.c.sortedWorkloads() {
		for _, p := range w.live() {
			if stays := p.blocksItsSet() || w.isRollout(); stays && !p.ready {
				w.deletePod(p)
				w.resync()
			}
		}
	}
}

func (m *team) releaseGoodImages() {
	if ch := m.c.chart; ch != nil {
		u := upgrade{values: ch.present()}
		for w, id := range u.templates {
			u.templates[w] = templateID{shape: id.shape, image: id.image}
		}
		ch.upgrade(u)
		return
	}
	for _, w := range m.c.sortedWorkloads() {
		if w.spec.id.missing || w.isRollout() {
			m.setImage(w, false)
			m.c.pass(time.Minute)
			w.steer(promoted)
		}
	}
}
