package histories

import (
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// passwordKey is the key of the Secret db that a rotation replaces.
const passwordKey = "a"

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

// rotation is a user who replaces a password in some namespaces, and asks the plugin whether the old one can be revoked.
type rotation struct {
	rotationPlan
	g                  *generator
	c                  *cluster
	startManager       func()
	oldValue, newValue string
	// oldValueFile is the content of --old-value-file, and stateFile the path of --state.
	oldValueFile, stateFile string
	// storedAt is the time of the first write of the new value, and lastEventAt that of the last thing that is planned.
	storedAt, lastEventAt time.Time
	// checks are the times at which the last command has gone on waiting.
	checks []time.Time
}

// revoke rotates the password and runs a strict wait.
func (g *generator) revoke(t *rapid.T) func() {
	w := g.workload(t)
	r := &rotation{rotationPlan: g.drawRotation(t, w.key.namespace()), g: g, c: g.c, startManager: g.startManager(t)}
	return func() {
		g.c.logf("a rotation begins: %+v", r.rotationPlan)
		r.chooseValues()
		g.waits[r.perform(w)]++
		r.finishPlan()
	}
}

func (r *rotation) perform(w *workload) wait.Result {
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
func (r *rotation) chooseValues() {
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
	if r.secondPlace.Name != "" {
		r.g.spreadValues = append(r.g.spreadValues, r.newValue)
		r.g.writeCleanly(r.secondPlace, func(data map[string]string) { data[passwordKey] = uriWith(r.oldValue) })
		r.c.advance(time.Minute)
	}
}

func uriWith(password string) string { return "postgres://shop:" + password + "@db" }

// store writes the new value. Some of the writes happen only while the wait runs.
func (r *rotation) store() {
	r.c.advance(2 * time.Second)
	r.storedAt = r.c.now
	r.c.refusesLoginsUntil = r.c.now.Add(r.refusedFor)
	if r.downtime > 0 {
		for _, m := range slices.Clone(r.c.managers) {
			m.stop()
			r.after(r.downtime, r.startManager)
		}
	}
	copies := r.copiesOf(db)
	r.storeWithMishap(copies[0])
	for _, name := range copies[1:] {
		r.set(name, r.newValue)
	}
	if r.secondPlace.Name != "" {
		r.after(r.secondPlaceLag, r.updateSecondPlace)
	}
	r.c.advance(r.waitAfter)
}

func (r *rotation) updateSecondPlace() {
	data := r.contentWith(r.secondPlace, uriWith(r.newValue))
	if r.removesKey {
		delete(data, passwordKey)
		r.c.trace.hazard(r.secondPlace)
	}
	r.c.write(r.secondPlace, data)
}

func (r *rotation) storeWithMishap(name sourceref.Source) {
	storeNew := func() { r.set(name, r.newValue) }
	revertTo := func(value string) func() {
		return func() {
			r.set(name, value)
			r.c.trace.hazard(name)
		}
	}
	switch r.mishap {
	case noMishap:
		storeNew()
	case laggingCopy:
		r.after(r.mishapLasts, storeNew)
	case wrongValue:
		r.set(name, r.g.newContent(passwordKey)[passwordKey])
		r.after(r.mishapLasts, storeNew)
	case finalNewline:
		r.set(name, r.newValue+"\n")
		r.after(r.mishapLasts, storeNew)
	case rollback:
		storeNew()
		r.after(r.mishapLasts, revertTo(r.oldValue))
		r.after(2*r.mishapLasts, revertTo(r.newValue))
	case setBack:
		applier := knownApplier
		if r.form.withState { // A look before the change needs no list of writers.
			applier = unknownApplier
		}
		r.c.writeAndSetBack(name, r.contentWith(name, r.newValue), applier)
	}
}

func (r *rotation) set(name sourceref.Source, value string) {
	r.c.write(name, r.contentWith(name, value))
}

func (r *rotation) contentWith(name sourceref.Source, value string) map[string]string {
	data := r.c.previousContent(name, 0)
	data[passwordKey] = value
	return data
}

func (r *rotation) after(d time.Duration, do func()) {
	r.lastEventAt = latest(r.lastEventAt, r.c.now.Add(d))
	r.c.after(d, do)
}

// finishPlan lets everything happen that is planned, so that no write shares its second with that of a later action.
func (r *rotation) finishPlan() { r.c.advance(max(0, r.lastEventAt.Sub(r.c.now))) }

// copiesOf returns the sources of some names in all namespaces of the rotation.
func (r *rotation) copiesOf(names ...sourceref.Source) (copies []sourceref.Source) {
	for _, in := range r.namespaces {
		for _, name := range names {
			copies = append(copies, copyIn(in, name))
		}
	}
	return copies
}

// intervene is what the user does about a wait that does not end: fix what blocks the rollouts, and delete the Jobs and the Pods that are
// not newer than some sources. The policies stay as they are.
func (r *rotation) intervene(sources []sourceref.Source) {
	r.c.logf("the user intervenes")
	r.c.deniesRestarts = false
	for _, name := range r.copiesOf(allSources...) {
		r.g.writeCleanly(name, r.g.repair)
	}
	r.c.advance(tolerance)
	r.c.jobs = slices.DeleteFunc(r.c.jobs, func(p *jobPod) bool { return slices.Contains(r.namespaces, p.namespace) })
	for _, w := range r.c.sortedWorkloads() {
		if !slices.Contains(r.namespaces, w.key.namespace()) {
			continue
		}
		w.unblock()
		w.setReleasePhase(promoted)
		w.followAdvice()
		for _, p := range w.live() {
			if slices.ContainsFunc(sources, p.predates) {
				w.deletePod(p)
				w.resync()
			}
		}
	}
}

// predates reports whether the Pod uses a source, and was not scheduled clearly after the last change of that source.
func (p *pod) predates(name sourceref.Source) bool {
	history := p.w.c.history[name]
	older := !p.scheduledAt.IsZero() && p.scheduledAt.Before(history[len(history)-1].at.Add(time.Second))
	return older && slices.Contains(p.w.uses().sources(), name)
}
