package histories

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// People deploy and make mistakes under the default policy, while a Secret is renewed and an autoscaler works. Besides all other promises,
// KICK's own waits end (I10), and no change goes out before its release (I11).
func TestRandomHistoriesOfDeploys(t *testing.T) {
	all := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		m := newTeam(t)
		tools := []func(*rapid.T) []action{m.withKubectl, m.withArgoRollouts, m.withHelm, m.withHelm}
		common := []action{m.edit, m.writeBadContent, m.renew, m.autoscale, m.deletePod, m.kill, m.waitMinutes, m.waitMinutes}
		actions := append(oneOf(t, "tool", tools...)(t), common...)
		m.start(t)
		for range 12 {
			oneOf(t, "action", actions...)(t)()
			m.c.advance(millis(t, "pause", 90, 1300, 7000, 20000, 45000, 100000))
		}
		m.finish()
		all.add(m.oracle)
	})
	all.check(t)
}

// team acts on a cluster as its developers do.
type team struct {
	*actor
	// renewing and scaling are true while the Secret mail is renewed and an autoscaler works. Both stop once the team has finished.
	renewing, scaling, finished bool
}

func newTeam(t *rapid.T) *team {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	m := &team{actor: &actor{oracle: c.oracle, c: c}}
	c.advance(500 * time.Microsecond) // No date could order a start and a change that both fall on a full second.
	for _, name := range allSources {
		c.write(name, m.newContent("a", "b"))
	}
	c.advance(time.Minute)
	return m
}

// add creates a workload that reads the Secret db, and whose Pods start within seconds.
func (m *team) add(t *rapid.T, kind v1alpha1.WorkloadKind) *workload {
	spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2, 2, 3), id: templateID{layout: oneOf(t, "shape", 0, 1, 2, 3, 4, 5)}}
	if kind == v1alpha1.ArgoRollout {
		spec.replicas++
	}
	timing := fastTiming
	timing.startup = millis(t, "boot", 1000, 1000, 6000)
	w := m.c.create(workloadKey{kind, fmt.Sprintf("web%d", len(m.c.workloads))}, spec, timing)
	w.parallel = rapid.Bool().Draw(t, "parallel")
	return w
}

// addPair creates two workloads. The second may be a client of the first.
func (m *team) addPair(t *rapid.T) (first, second *workload) {
	first = m.add(t, oneOf(t, "kind", builtinKinds...))
	second = m.add(t, oneOf(t, "kind", builtinKinds...))
	if !oneIn(t, "no client", 3) {
		second.server = first
	}
	return first, second
}

func (m *team) withKubectl(t *rapid.T) []action {
	m.addPair(t)
	return []action{m.deploy, m.deploy, m.edit, m.writeBadContent}
}

func (m *team) withHelm(t *rapid.T) []action {
	first, second := m.addPair(t)
	m.c.installChart(map[sourceref.Source]bool{db: oneIn(t, "Secret is a hook", 4), cfg: oneIn(t, "ConfigMap is a hook", 2)}, first, second)
	return []action{m.upgrade, m.upgrade, m.upgrade, m.upgrade, m.waitMinutes}
}

func (m *team) withArgoRollouts(t *rapid.T) []action {
	m.add(t, v1alpha1.ArgoRollout)
	return []action{m.deploy, m.deploy, m.deploy, m.promoteOrAbort, m.promoteOrAbort}
}

// start installs KICK, with the values that the API server gives an empty policy.
func (m *team) start(t *rapid.T) {
	m.c.advance(time.Hour)
	m.c.editPolicy("all", func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.Kinds = allKinds
		p.Restart = v1alpha1.Restart{
			QuietPeriod: &v1alpha1.Duration{Duration: defaultQuiet}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
			MinInterval: &v1alpha1.Duration{Duration: defaultInterval}, RolloutDeadline: &v1alpha1.Duration{Duration: 15 * time.Minute},
		}
	})
	m.c.startManager(drawShortLatency(t), 0)
	m.c.advance(time.Minute)
	m.oracle.watchWaits(func() bool { return !m.finished })
}

func drawShortLatency(t *rapid.T) time.Duration { return millis(t, "latency", 0, 40, 900) }

// waitMinutes lets nobody act for some minutes.
func (m *team) waitMinutes(t *rapid.T) func() {
	minutes := oneOf(t, "minutes", 2, 6, 9)
	return func() { m.c.advance(time.Duration(minutes) * time.Minute) }
}

// kill ends the manager at one of its next writes. Its successor takes over within seconds.
func (m *team) kill(t *rapid.T) func() {
	return m.killAt(rapid.IntRange(1, 5).Draw(t, "writes"), millis(t, "down", 0, 3000, 17000), drawShortLatency(t))
}

func (m *actor) killAt(writes int, down, latency time.Duration) func() {
	return func() {
		for _, leader := range m.c.managers {
			leader.beforeWrite = atCall(writes, func() {
				leader.stop()
				m.c.after(down, func() { m.c.startManager(latency, 0) })
			})
		}
	}
}

// content is new content, which may have a flaw.
func (m *team) content(f defect) map[string]string {
	data := m.newContent("a", "b")
	data["a"] += string(f)
	return data
}

func (m *team) write(name sourceref.Source, data map[string]string) {
	if m.c.sources[name] == nil {
		return // Helm is replacing a hook.
	}
	m.c.write(name, data)
	m.oracle.noteEdit()
	if ch := m.c.chart; ch != nil && ch.busy {
		ch.editedVersions[name] = m.c.content(name).version
	}
}

func (m *team) edit(t *rapid.T) func() {
	name := oneOf(t, "source", chartSources...)
	return func() { m.write(name, m.content(noDefect)) }
}

// writeBadContent writes bad content, and corrects it later. The correction may restore the former content.
func (m *team) writeBadContent(t *rapid.T) func() {
	name := oneOf(t, "source", db, db, cfg)
	f := oneOf(t, "flaw", crashes, unready)
	fixAfter := millis(t, "noticed", 3000, 30000, 30000, 200000)
	restores := rapid.Bool().Draw(t, "restores")
	return func() {
		correction := m.c.previousContent(name, 0)
		if !restores || hasDefect(correction) {
			correction = m.content(noDefect)
		}
		m.write(name, m.content(f))
		m.c.after(fixAfter, func() {
			if hasDefect(m.c.previousContent(name, 0)) {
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
	return func() { m.every(period, &m.renewing, func() { m.c.write(mail, m.newContent("a", "b")) }) }
}

// autoscale moves the replicas of a workload up and down.
func (m *team) autoscale(t *rapid.T) func() {
	w := m.workload(t)
	period := millis(t, "period", 15000, 60000, 150000)
	steps := oneOf(t, "replicas", []int32{3, 4, 3, 2}, []int32{4, 2}, []int32{2, 1})
	i := 0
	return func() {
		m.every(period, &m.scaling, func() {
			w.updateSpec(func(s *workloadSpec) { s.replicas = steps[i%len(steps)] })
			i++
		})
	}
}

// deploy applies a new image, which may not exist. The same apply may change a source, just before or after the workload.
func (m *team) deploy(t *rapid.T) func() {
	w := m.workload(t)
	missing := oneIn(t, "image is missing", 5)
	name := oneOf(t, "source", db, db, cfg, sourceref.Source{})
	f := oneOf(t, "flaw", noDefect, noDefect, noDefect, noDefect, crashes, unready)
	sourceFirst := rapid.Bool().Draw(t, "source first")
	apart := millis(t, "apart", 20, 300, 2000)
	image := func() { m.setImage(w, missing) }
	if name == (sourceref.Source{}) {
		return image
	}
	first := image
	second := func() { m.write(name, m.content(f)) }
	if sourceFirst {
		first, second = second, first
	}
	return func() {
		first()
		m.c.advance(apart)
		second()
		if w.isArgoRollout() {
			w.markUnreleased(name)
		}
	}
}

func (m *team) setImage(w *workload, missing bool) {
	m.valueCount++
	w.expectNoRequest = false
	w.deployedAt = m.c.now
	w.updateSpec(func(s *workloadSpec) {
		s.id.image = m.valueCount
		s.id.imageMissing = missing
	})
	m.oracle.noteActivity()
}

// promoteOrAbort promotes or aborts the release of a Rollout.
func (m *team) promoteOrAbort(t *rapid.T) func() {
	w := m.workload(t)
	next := oneOf(t, "release", promoted, aborted)
	return func() {
		w.setReleasePhase(next)
		m.oracle.noteActivity()
	}
}

// upgrade runs helm upgrade with new content, new images or both. A client has a checksum of the password, for which a new image stands.
func (m *team) upgrade(t *rapid.T) func() {
	ch := m.c.chart
	duration := millis(t, "hook", 2000, 20000, 100000)
	u := upgrade{
		values: ch.currentValues(), applyDelay: millis(t, "between", 0, 0, 1500, 8000),
		pre:  oneOf(t, "pre-hook", job{}, job{}, job{duration: duration}, job{duration: duration}, job{duration: duration, fails: true}),
		post: oneOf(t, "post-hook", job{}, job{}, job{}, job{duration: duration}, job{duration: duration, fails: true}, job{awaitsKICK: true}),
	}
	u.rollBack = rapid.Bool().Draw(t, "rollback on failure")
	u.wait = u.rollBack || rapid.Bool().Draw(t, "wait")
	for _, name := range chartSources {
		if !oneIn(t, "same content", 3) {
			u.content[name] = m.content(oneOf(t, "flaw", noDefect, noDefect, noDefect, noDefect, noDefect, noDefect, crashes, unready))
		}
	}
	for _, w := range ch.workloads {
		checksum := w.server != nil && u.content[db]["a"] != m.c.previousContent(db, 0)["a"]
		if m.valueCount++; oneIn(t, "new image", 3) || checksum {
			u.templates[w] = templateID{layout: w.spec.id.layout, image: m.valueCount, imageMissing: oneIn(t, "image is missing", 8)}
		}
	}
	waitForHelm := rapid.Bool().Draw(t, "nobody acts meanwhile")
	return func() {
		if ch.upgrade(u); waitForHelm {
			m.awaitHelm()
		}
	}
}

func (m *team) awaitHelm() {
	for m.c.chart != nil && m.c.chart.busy {
		m.c.advance(10 * time.Second)
	}
}

// finish corrects the content and leaves KICK alone. Then a good release fixes what only people can fix, and the history settles.
func (m *team) finish() {
	c := m.c
	m.awaitHelm()
	for _, name := range chartSources {
		if hasDefect(c.previousContent(name, 0)) {
			m.write(name, m.content(noDefect))
		}
	}
	c.advance(deliveryTime + maxInterval + time.Minute)
	m.finished = true
	m.releaseGoodImages()
	for range 4 { // A client may wait for a server whose Pod is deleted in the same round.
		c.advance(3 * time.Minute)
		m.deleteUnreadyPods()
	}
	m.converge()
}

// deleteUnreadyPods helps StatefulSets and Rollouts, whose controllers do not replace such Pods.
func (m *team) deleteUnreadyPods() {
	for _, w := range m.c.sortedWorkloads() {
		for _, p := range w.live() {
			if stays := p.blocksStatefulSet() || w.isArgoRollout(); stays && !p.ready {
				w.deletePod(p)
				w.resync()
			}
		}
	}
}

func (m *team) releaseGoodImages() {
	if ch := m.c.chart; ch != nil {
		u := upgrade{values: ch.currentValues()}
		for w, id := range u.templates {
			u.templates[w] = templateID{layout: id.layout, image: id.image}
		}
		ch.upgrade(u)
		return
	}
	for _, w := range m.c.sortedWorkloads() {
		if w.spec.id.imageMissing || w.isArgoRollout() {
			m.setImage(w, false)
			m.c.advance(time.Minute)
			w.setReleasePhase(promoted)
		}
	}
}
