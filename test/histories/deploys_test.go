package histories

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Developers deploy and make mistakes under the default policy, while a Secret is renewed and an autoscaler runs. In addition to the other
// invariants, KICK causes no endless wait (I10), and rolls out no change before its release (I11).
func TestRandomHistoriesOfDeploys(t *testing.T) {
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newTeam(t)
		tools := []func(*rapid.T) []action{a.withKubectl, a.withArgoRollouts, a.withHelm, a.withHelm}
		common := []action{a.edit, a.writeBadContent, a.renew, a.autoscale, a.deletePod, a.kill, a.waitMinutes, a.waitMinutes}
		actions := append(oneOf(t, "tool", tools...)(t), common...)
		a.start(t)
		for range 12 {
			oneOf(t, "action", actions...)(t)()
			a.c.advance(millis(t, "pause", 90, 1300, 7000, 20000, 45000, 100000))
		}
		a.finish()
		counts.add(a.oracle)
	})
	counts.check(t)
}

// team acts on a cluster as its developers do.
type team struct {
	*actor
	// renewing is true while the Secret mail is being renewed, and scaling while an autoscaler runs. Both stop once the team has finished.
	renewing, scaling, finished bool
}

func newTeam(t *rapid.T) *team {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	a := &team{actor: &actor{oracle: c.oracle, c: c}}
	c.advance(500 * time.Microsecond) // Timestamps cannot order a start and a change that both fall on a full second.
	for _, name := range allSources {
		c.write(name, a.newContent("a", "b"))
	}
	c.advance(time.Minute)
	return a
}

// add creates a workload that reads the Secret db, and whose Pods start within seconds.
func (a *team) add(t *rapid.T, kind v1alpha1.WorkloadKind) *workload {
	spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2, 2, 3), id: templateID{layout: oneOf(t, "shape", 0, 1, 2, 3, 4, 5)}}
	if kind == v1alpha1.ArgoRollout {
		spec.replicas++
	}
	timing := fastTiming
	timing.startup = millis(t, "boot", 1000, 1000, 6000)
	w := a.c.create(workloadKey{kind, fmt.Sprintf("web%d", len(a.c.workloads))}, spec, timing)
	w.parallel = rapid.Bool().Draw(t, "parallel")
	return w
}

// addPair creates two workloads. The second may be a client of the first.
func (a *team) addPair(t *rapid.T) (first, second *workload) {
	first = a.add(t, oneOf(t, "kind", builtinKinds...))
	second = a.add(t, oneOf(t, "kind", builtinKinds...))
	if !oneIn(t, "no client", 3) {
		second.server = first
	}
	return first, second
}

func (a *team) withKubectl(t *rapid.T) []action {
	a.addPair(t)
	return []action{a.deploy, a.deploy, a.edit, a.writeBadContent}
}

func (a *team) withHelm(t *rapid.T) []action {
	first, second := a.addPair(t)
	a.c.installChart(map[sourceref.Source]bool{db: oneIn(t, "Secret is a hook", 4), cfg: oneIn(t, "ConfigMap is a hook", 2)}, first, second)
	return []action{a.upgrade, a.upgrade, a.upgrade, a.upgrade, a.waitMinutes}
}

func (a *team) withArgoRollouts(t *rapid.T) []action {
	a.add(t, v1alpha1.ArgoRollout)
	return []action{a.deploy, a.deploy, a.deploy, a.promoteOrAbort, a.promoteOrAbort}
}

// start installs KICK, with the values that the API server gives an empty policy.
func (a *team) start(t *rapid.T) {
	a.c.advance(time.Hour)
	a.c.editPolicy("all", func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.Kinds = allKinds
		p.Restart = v1alpha1.Restart{
			QuietPeriod: &v1alpha1.Duration{Duration: defaultQuiet}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
			MinInterval: &v1alpha1.Duration{Duration: defaultInterval}, RolloutDeadline: &v1alpha1.Duration{Duration: 15 * time.Minute},
		}
	})
	a.c.startManager(drawShortLatency(t), 0)
	a.c.advance(time.Minute)
	a.oracle.watchWaits(func() bool { return !a.finished })
}

func drawShortLatency(t *rapid.T) time.Duration { return millis(t, "latency", 0, 40, 900) }

// waitMinutes advances the clock by some minutes, in which no user acts.
func (a *team) waitMinutes(t *rapid.T) func() {
	minutes := oneOf(t, "minutes", 2, 6, 9)
	return func() { a.c.advance(time.Duration(minutes) * time.Minute) }
}

// kill stops the manager at one of its next writes. Its successor takes over within seconds.
func (a *team) kill(t *rapid.T) func() {
	return a.killAt(rapid.IntRange(1, 5).Draw(t, "writes"), millis(t, "down", 0, 3000, 17000), drawShortLatency(t))
}

func (a *actor) killAt(writes int, down, latency time.Duration) func() {
	return func() {
		for _, leader := range a.c.managers {
			leader.beforeWrite = atCall(writes, func() {
				leader.stop()
				a.c.after(down, func() { a.c.startManager(latency, 0) })
			})
		}
	}
}

// content returns new content, which may have a defect.
func (a *team) content(d defect) map[string]string {
	data := a.newContent("a", "b")
	data["a"] += string(d)
	return data
}

func (a *team) write(name sourceref.Source, data map[string]string) {
	if a.c.sources[name] == nil {
		return // Helm is replacing a hook.
	}
	a.c.write(name, data)
	a.oracle.noteEdit()
	if ch := a.c.chart; ch != nil && ch.runsInThisSecond() {
		ch.editedVersions[name] = a.c.content(name).version
	}
}

func (a *team) edit(t *rapid.T) func() {
	name := oneOf(t, "source", chartSources...)
	return func() { a.write(name, a.content(noDefect)) }
}

// writeBadContent writes bad content, and fixes it later. The fix may be a revert.
func (a *team) writeBadContent(t *rapid.T) func() {
	name := oneOf(t, "source", db, db, cfg)
	d := oneOf(t, "flaw", crashes, staysNotReady)
	fixAfter := millis(t, "noticed", 3000, 30000, 30000, 200000)
	restores := rapid.Bool().Draw(t, "restores")
	return func() {
		fixed := a.c.previousContent(name, 0)
		if !restores || hasDefect(fixed) {
			fixed = a.content(noDefect)
		}
		a.write(name, a.content(d))
		a.c.after(fixAfter, func() {
			if hasDefect(a.c.previousContent(name, 0)) {
				a.write(name, fixed)
			}
		})
	}
}

// every repeats an event for twenty minutes, unless it is being repeated already.
func (a *team) every(period time.Duration, running *bool, do func()) {
	if *running {
		return
	}
	end := a.c.now.Add(20 * time.Minute)
	var repeat func()
	repeat = func() {
		*running = !a.finished && a.c.now.Before(end)
		if *running {
			do()
			a.c.after(period, repeat)
		}
	}
	repeat()
}

// renew replaces the Secret mail regularly, more slowly than the minimum interval.
func (a *team) renew(t *rapid.T) func() {
	period := millis(t, "period", 40000, 40000, 70000, 240000)
	return func() { a.every(period, &a.renewing, func() { a.c.write(mail, a.newContent("a", "b")) }) }
}

// autoscale moves the replicas of a workload up and down.
func (a *team) autoscale(t *rapid.T) func() {
	w := a.workload(t)
	period := millis(t, "period", 15000, 60000, 150000)
	steps := oneOf(t, "replicas", []int32{3, 4, 3, 2}, []int32{4, 2}, []int32{2, 1})
	i := 0
	return func() {
		a.every(period, &a.scaling, func() {
			w.updateSpec(func(s *workloadSpec) { s.replicas = steps[i%len(steps)] })
			i++
		})
	}
}

// deploy applies a new image, which may not exist. The same apply may change a source, just before or after the workload.
func (a *team) deploy(t *rapid.T) func() {
	w := a.workload(t)
	missing := oneIn(t, "image is missing", 5)
	name := oneOf(t, "source", db, db, cfg, sourceref.Source{})
	d := oneOf(t, "flaw", noDefect, noDefect, noDefect, noDefect, crashes, staysNotReady)
	sourceFirst := rapid.Bool().Draw(t, "source first")
	apart := millis(t, "apart", 20, 300, 2000)
	image := func() { a.setImage(w, missing) }
	if name == (sourceref.Source{}) {
		return image
	}
	first := image
	second := func() { a.write(name, a.content(d)) }
	if sourceFirst {
		first, second = second, first
	}
	return func() {
		first()
		a.c.advance(apart)
		second()
		if w.isArgoRollout() {
			w.markUnreleased(name)
		}
	}
}

func (a *team) setImage(w *workload, missing bool) {
	a.valueCount++
	w.expectNoRequest = false
	w.deployedAt = a.c.now
	w.updateSpec(func(s *workloadSpec) {
		s.id.image = a.valueCount
		s.id.imageMissing = missing
	})
	a.oracle.noteActivity()
}

// promoteOrAbort promotes or aborts the release of a Rollout.
func (a *team) promoteOrAbort(t *rapid.T) func() {
	w := a.workload(t)
	next := oneOf(t, "release", promoted, aborted)
	return func() {
		w.setReleasePhase(next)
		a.oracle.noteActivity()
	}
}

// upgrade runs helm upgrade with new content, new images or both. The template of a client has a checksum of the password, which the model
// represents by a new image.
func (a *team) upgrade(t *rapid.T) func() {
	ch := a.c.chart
	duration := millis(t, "hook", 2000, 20000, 100000)
	u := upgrade{
		values: ch.currentValues(), applyDelay: millis(t, "between", 0, 0, 1500, 8000),
		pre:  oneOf(t, "pre-hook", job{}, job{}, job{duration: duration}, job{duration: duration}, job{duration: duration, fails: true}),
		post: oneOf(t, "post-hook", job{}, job{}, job{}, job{duration: duration}, job{duration: duration, fails: true}, job{awaitsKICK: true}),
	}
	u.rollBack = rapid.Bool().Draw(t, "rollback on failure")
	u.rollbackFails = u.rollBack && oneIn(t, "rollback fails", 3)
	u.wait = u.rollBack || rapid.Bool().Draw(t, "wait")
	for _, name := range chartSources {
		if !oneIn(t, "same content", 3) {
			u.content[name] = a.content(oneOf(t, "flaw", noDefect, noDefect, noDefect, noDefect, noDefect, noDefect, crashes, staysNotReady))
		}
	}
	for _, w := range ch.workloads {
		checksum := w.server != nil && u.content[db]["a"] != a.c.previousContent(db, 0)["a"]
		a.valueCount++
		if oneIn(t, "new image", 3) || checksum {
			u.templates[w] = templateID{layout: w.spec.id.layout, image: a.valueCount, imageMissing: oneIn(t, "image is missing", 8)}
		}
	}
	waitForHelm := rapid.Bool().Draw(t, "nobody acts meanwhile")
	return func() {
		ch.upgrade(u)
		if waitForHelm {
			a.awaitHelm()
		}
	}
}

func (a *team) awaitHelm() {
	for a.c.chart != nil && a.c.chart.busy {
		a.c.advance(10 * time.Second)
	}
}

// finish fixes the content and gives KICK time to act. Then a good release fixes what only users can fix, and the history converges.
func (a *team) finish() {
	c := a.c
	a.awaitHelm()
	for _, name := range chartSources {
		if hasDefect(c.previousContent(name, 0)) {
			a.write(name, a.content(noDefect))
		}
	}
	c.advance(deliveryTime + maxInterval + time.Minute)
	a.finished = true
	a.releaseGoodImages()
	for range 4 { // A client may wait for a server whose Pod is deleted in the same round.
		c.advance(3 * time.Minute)
		a.deleteNotReadyPods()
	}
	a.converge()
}

// deleteNotReadyPods deletes the Pods that are not ready where their controller does not replace them: in StatefulSets and Argo Rollouts.
func (a *team) deleteNotReadyPods() {
	for _, w := range a.c.sortedWorkloads() {
		for _, p := range w.live() {
			if stays := p.blocksStatefulSet() || w.isArgoRollout(); stays && !p.ready {
				w.deletePod(p)
				w.resync()
			}
		}
	}
}

func (a *team) releaseGoodImages() {
	if ch := a.c.chart; ch != nil {
		u := upgrade{values: ch.currentValues()}
		for w, id := range u.templates {
			u.templates[w] = templateID{layout: id.layout, image: id.image}
		}
		ch.upgrade(u)
		return
	}
	for _, w := range a.c.sortedWorkloads() {
		if w.spec.id.imageMissing || w.isArgoRollout() {
			a.setImage(w, false)
			a.c.advance(time.Minute)
			w.setReleasePhase(promoted)
		}
	}
}
