package histories

import (
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// mishap is what goes wrong with one copy of the Secret. The copy gets the new value in the end.
type mishap string

const (
	noMishap     mishap = "none"
	laggingCopy  mishap = "lagging copy"
	wrongValue   mishap = "wrong value"
	finalNewline mishap = "final newline"
	rollback     mishap = "rollback"
	setBack      mishap = "timestamp set back"
)

// rotationPlan is what is drawn for a rotation.
type rotationPlan struct {
	namespaces []string
	form       waitForm
	editor     bool
	mishap     mishap
	// mishapLasts is the time until the next write of that copy. downtime is how long KICK is stopped, zero if it runs on.
	mishapLasts, downtime time.Duration
	// secondPlace is a source that has the old value in a URI, zero for none. It keeps that value for secondPlaceLag after the Secret.
	secondPlace    sourceref.Source
	secondPlaceLag time.Duration
	// removesKey is true if the second place then loses its key, instead of getting the new value.
	removesKey bool
	// waitAfter is the time between storing the value and starting the wait.
	waitAfter time.Duration
	// refusedFor is how long the server refuses the new value. That ends the Pods whose applications are not restarted.
	refusedFor time.Duration
	// firstAttempts are the runs of a pipeline before its user looks into the cluster.
	firstAttempts []attempt
}

// drawnRotation is a rotation that follows a plan.
type drawnRotation struct {
	*rotation
	plan         rotationPlan
	g            *generator
	startManager func()
	// lastEventAt is the time of the last thing that is planned.
	lastEventAt time.Time
}

// revoke rotates the password and runs a strict wait.
func (g *generator) revoke(t *rapid.T) func() {
	w := g.workload(t)
	plan := g.drawRotation(t, w.key.namespace())
	r := &drawnRotation{plan: plan, g: g, startManager: g.startManager(t)}
	r.rotation = &rotation{
		c: g.c, namespaces: plan.namespaces, form: plan.form, editor: plan.editor,
		onImpatience: func() { r.intervene(r.awaitedSources()) },
	}
	return func() {
		g.c.logf("a rotation begins: %+v", plan)
		r.chooseValues()
		g.waits[r.perform(w)]++
		r.finishPlan()
	}
}

func (r *drawnRotation) perform(w *workload) wait.Result {
	if r.form.withState {
		return r.runPipeline()
	}
	r.store()
	if r.form.forWorkload {
		return r.waitForWorkload(w)
	}
	return r.waitForSource(waitTimeout)
}

func (g *generator) drawRotation(t *rapid.T, in string) rotationPlan {
	plan := rotationPlan{
		namespaces: oneOf(t, "namespaces", []string{in}, []string{in}, g.namespaces), form: oneOf(t, "form", waitForms...),
		editor: oneIn(t, "role edit", 2), mishapLasts: millis(t, "mishap lasts", 1100, 1500, 9000, 40000),
		downtime: millis(t, "downtime", 0, 0, 0, 0, 10000, 200000), waitAfter: millis(t, "wait after", 1, 1, 900, 12000),
	}
	plan.refusedFor = time.Duration(g.extraDraws.IntN(4)) * 45 * time.Second
	mishaps := []mishap{noMishap, noMishap}
	if plan.form.byValue {
		mishaps = append(mishaps, wrongValue, oneOf(t, "typo", wrongValue, finalNewline))
	}
	if plan.form.byValue || plan.form.byTime || plan.form.searches { // A plain wait does not know that a change is due.
		mishaps = append(mishaps, laggingCopy)
	}
	if g.hostile {
		mishaps = append(mishaps, rollback, rollback, setBack, setBack)
	}
	plan.mishap = oneOf(t, "mishap", mishaps...)
	if plan.form.searches && oneIn(t, "has a second place", 2) {
		plan.secondPlace = copyIn(in, oneOf(t, "second place", mail, cfg))
		plan.secondPlaceLag = millis(t, "second place lags", 0, 3000, 50000)
		plan.removesKey = g.hostile && oneIn(t, "removes the key", 2)
	}
	if plan.form.withState {
		plan.firstAttempts = drawAttempts(t)
	}
	return plan
}

// chooseValues takes the current password as the old value, and gives the Pods some time to read it from the second place.
func (r *drawnRotation) chooseValues() {
	for _, name := range r.copiesOf(db) {
		r.g.writeCleanly(name, r.g.repair)
	}
	r.g.writeCleanly(r.copiesOf(db)[0], func(data map[string]string) {
		if slices.Contains(r.g.spreadValues, data[passwordKey]) { // It may have been in a ConfigMap, which would not be unrelated.
			maps.Copy(data, r.g.newContent(passwordKey))
		}
		r.oldValue = data[passwordKey]
	})
	r.g.spreadValues = append(r.g.spreadValues, r.oldValue)
	r.oldValueFile = r.oldValue
	r.newValue = r.g.newContent(passwordKey)[passwordKey]
	if r.plan.secondPlace.Name != "" {
		r.g.spreadValues = append(r.g.spreadValues, r.newValue)
		r.g.writeCleanly(r.plan.secondPlace, func(data map[string]string) { data[passwordKey] = uriWith(r.oldValue) })
		r.g.c.advance(time.Minute)
	}
}

// store writes the new value. Some of the writes happen only while the wait runs.
func (r *drawnRotation) store() {
	r.g.c.advance(2 * time.Second)
	r.storedAt = r.g.c.now
	r.g.c.refusesLoginsUntil = r.g.c.now.Add(r.plan.refusedFor)
	if r.plan.downtime > 0 {
		for _, m := range slices.Clone(r.g.c.managers) {
			m.stop()
			r.after(r.plan.downtime, r.startManager)
		}
	}
	copies := r.copiesOf(db)
	r.storeWithMishap(copies[0])
	for _, name := range copies[1:] {
		r.set(name, r.newValue)
	}
	if r.plan.secondPlace.Name != "" {
		r.after(r.plan.secondPlaceLag, r.updateSecondPlace)
	}
	r.g.c.advance(r.plan.waitAfter)
}

func (r *drawnRotation) updateSecondPlace() {
	data := r.contentWith(r.plan.secondPlace, uriWith(r.newValue))
	if r.plan.removesKey {
		delete(data, passwordKey)
		r.g.c.trace.hazard(r.plan.secondPlace)
	}
	r.g.c.write(r.plan.secondPlace, data)
}

func (r *drawnRotation) storeWithMishap(name sourceref.Source) {
	storeNew := func() { r.set(name, r.newValue) }
	revertTo := func(value string) func() {
		return func() {
			r.set(name, value)
			r.g.c.trace.hazard(name)
		}
	}
	switch r.plan.mishap {
	case noMishap:
		storeNew()
	case laggingCopy:
		r.after(r.plan.mishapLasts, storeNew)
	case wrongValue:
		r.set(name, r.g.newContent(passwordKey)[passwordKey])
		r.after(r.plan.mishapLasts, storeNew)
	case finalNewline:
		r.set(name, r.newValue+"\n")
		r.after(r.plan.mishapLasts, storeNew)
	case rollback:
		storeNew()
		r.after(r.plan.mishapLasts, revertTo(r.oldValue))
		r.after(2*r.plan.mishapLasts, revertTo(r.newValue))
	case setBack:
		applier := knownApplier
		if r.form.withState { // A look before the change needs no list of writers.
			applier = unknownApplier
		}
		r.g.c.writeAndSetBack(name, r.contentWith(name, r.newValue), applier)
	}
}

func (r *drawnRotation) after(d time.Duration, do func()) {
	r.lastEventAt = latest(r.lastEventAt, r.g.c.now.Add(d))
	r.g.c.after(d, do)
}

// finishPlan lets everything happen that is planned, so that no write shares its second with that of a later action.
func (r *drawnRotation) finishPlan() { r.g.c.advance(max(0, r.lastEventAt.Sub(r.g.c.now))) }

// intervene is what the user does about a wait that does not end: fix what blocks the rollouts, and delete the Jobs and the Pods that are
// not newer than some sources. The policies stay as they are.
func (r *drawnRotation) intervene(sources []sourceref.Source) {
	r.g.c.logf("the user intervenes")
	r.g.c.deniesRestarts = false
	for _, name := range r.copiesOf(allSources...) {
		r.g.writeCleanly(name, r.g.repair)
	}
	r.g.c.advance(tolerance)
	r.g.c.deleteJobs(r.namespaces)
	for _, w := range r.g.c.sortedWorkloads() {
		if !slices.Contains(r.namespaces, w.key.namespace()) {
			continue
		}
		w.unblock()
		w.setReleasePhase(promoted)
		w.followAdvice()
		for _, p := range w.live() {
			if slices.ContainsFunc(sources, p.predates) {
				p.evict()
			}
		}
	}
}

var waitForms = []waitForm{
	{forWorkload: true},
	{forSecret: true},
	{forSecret: true, byTime: true},
	{forSecret: true, byValue: true},
	{forSecret: true, byValue: true, searches: true},
	{searches: true},
	printedPipeline, printedPipeline,
}

// awaitedSources returns the sources whose older Pods block the wait.
func (r *drawnRotation) awaitedSources() []sourceref.Source {
	if r.form.withState {
		return slices.DeleteFunc(r.copiesOf(allSources...), r.isUnrelated)
	}
	if r.form.searches || r.form.forWorkload {
		return r.copiesOf(allSources...)
	}
	return r.copiesOf(db)
}
