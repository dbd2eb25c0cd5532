package generator

import (
	"maps"
	"slices"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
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
	form       runner.WaitForm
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
	*runner.Rotation
	plan         rotationPlan
	g            *Generator
	startManager func()
	// lastEventAt is the time of the last thing that is planned.
	lastEventAt time.Time
}

// revoke rotates the password and runs a wait.
func (g *Generator) revoke(t *rapid.T) func() {
	w := g.workload(t)
	plan := g.drawRotation(t, w.Key.Namespace())
	r := &drawnRotation{plan: plan, g: g, startManager: g.startManager(t)}
	r.Rotation = &runner.Rotation{
		Cluster: g.c, Namespaces: plan.namespaces, Form: plan.form, Editor: plan.editor,
		OnImpatience: func() { r.intervene(r.awaitedSources()) },
	}
	return func() {
		g.c.Logf("a rotation begins: %+v", plan)
		r.chooseValues()
		g.waits[r.perform(w)]++
		r.finishPlan()
	}
}

func (r *drawnRotation) perform(w *simulator.Workload) wait.Result {
	if r.Form.WithState {
		return r.runPipeline()
	}
	r.store()
	if r.Form.ForWorkload {
		return r.WaitForWorkload(w)
	}
	return r.WaitForSource(runner.WaitTimeout)
}

func (g *Generator) drawRotation(t *rapid.T, in string) rotationPlan {
	plan := rotationPlan{
		namespaces: oneOf(t, "namespaces", []string{in}, []string{in}, g.namespaces), form: oneOf(t, "form", waitForms...),
		editor: oneIn(t, "role edit", 2), mishapLasts: millis(t, "mishap lasts", 1100, 1500, 9000, 40000),
		downtime: millis(t, "downtime", 0, 0, 0, 0, 10000, 200000), waitAfter: millis(t, "wait after", 1, 1, 900, 12000),
	}
	plan.refusedFor = time.Duration(g.extraDraws.IntN(4)) * 45 * time.Second
	mishaps := []mishap{noMishap, noMishap}
	if plan.form.ByValue {
		mishaps = append(mishaps, wrongValue, oneOf(t, "typo", wrongValue, finalNewline))
	}
	if plan.form.ByValue || plan.form.ByTime || plan.form.Searches { // A plain wait does not know that a change is due.
		mishaps = append(mishaps, laggingCopy)
	}
	if g.hostile {
		mishaps = append(mishaps, rollback, rollback, setBack, setBack)
	}
	plan.mishap = oneOf(t, "mishap", mishaps...)
	if plan.form.Searches && oneIn(t, "has a second place", 2) {
		plan.secondPlace = simulator.CopyIn(in, oneOf(t, "second place", simulator.Mail, simulator.Config))
		plan.secondPlaceLag = millis(t, "second place lags", 0, 3000, 50000)
		plan.removesKey = g.hostile && oneIn(t, "removes the key", 2)
	}
	if plan.form.WithState {
		plan.firstAttempts = drawAttempts(t)
	}
	return plan
}

// chooseValues takes the current password as the old value, and gives the Pods some time to read it from the second place.
func (r *drawnRotation) chooseValues() {
	for _, name := range r.CopiesOf(simulator.DB) {
		r.g.writeCleanly(name, r.g.repair)
	}
	r.g.writeCleanly(r.CopiesOf(simulator.DB)[0], func(data map[string]string) {
		if slices.Contains(r.g.spreadValues, data[runner.PasswordKey]) { // It may have been in a ConfigMap, which would not be unrelated.
			maps.Copy(data, r.g.newContent(runner.PasswordKey))
		}
		r.OldValue = data[runner.PasswordKey]
	})
	r.g.spreadValues = append(r.g.spreadValues, r.OldValue)
	r.OldValueFile = r.OldValue
	r.NewValue = r.g.newContent(runner.PasswordKey)[runner.PasswordKey]
	if r.plan.secondPlace.Name != "" {
		r.g.spreadValues = append(r.g.spreadValues, r.NewValue)
		r.g.writeCleanly(r.plan.secondPlace, func(data map[string]string) { data[runner.PasswordKey] = runner.URIWith(r.OldValue) })
		r.g.c.Advance(time.Minute)
	}
}

// store writes the new value. Some of the writes happen only while the wait runs.
func (r *drawnRotation) store() {
	r.g.c.Advance(2 * time.Second)
	r.StoredAt = r.g.c.Now
	r.g.c.RefusesLoginsUntil = r.g.c.Now.Add(r.plan.refusedFor)
	if r.plan.downtime > 0 {
		for _, m := range slices.Clone(r.g.c.Managers) {
			m.Stop()
			r.after(r.plan.downtime, r.startManager)
		}
	}
	copies := r.CopiesOf(simulator.DB)
	r.storeWithMishap(copies[0])
	for _, name := range copies[1:] {
		r.Set(name, r.NewValue)
	}
	if r.plan.secondPlace.Name != "" {
		r.after(r.plan.secondPlaceLag, r.updateSecondPlace)
	}
	r.g.c.Advance(r.plan.waitAfter)
}

func (r *drawnRotation) updateSecondPlace() {
	data := r.ContentWith(r.plan.secondPlace, runner.URIWith(r.NewValue))
	if r.plan.removesKey {
		delete(data, runner.PasswordKey)
		r.g.c.Trace.Hazard(r.plan.secondPlace)
	}
	r.g.c.Write(r.plan.secondPlace, data)
}

func (r *drawnRotation) storeWithMishap(name sourceref.Source) {
	storeNew := func() { r.Set(name, r.NewValue) }
	revertTo := func(value string) func() {
		return func() {
			r.Set(name, value)
			r.g.c.Trace.Hazard(name)
		}
	}
	switch r.plan.mishap {
	case noMishap:
		storeNew()
	case laggingCopy:
		r.after(r.plan.mishapLasts, storeNew)
	case wrongValue:
		r.Set(name, r.g.newContent(runner.PasswordKey)[runner.PasswordKey])
		r.after(r.plan.mishapLasts, storeNew)
	case finalNewline:
		r.Set(name, r.NewValue+"\n")
		r.after(r.plan.mishapLasts, storeNew)
	case rollback:
		storeNew()
		r.after(r.plan.mishapLasts, revertTo(r.OldValue))
		r.after(2*r.plan.mishapLasts, revertTo(r.NewValue))
	case setBack:
		applier := simulator.KnownApplier
		if r.Form.WithState { // A look before the change needs no list of writers.
			applier = simulator.UnknownApplier
		}
		r.g.c.WriteAndSetBack(name, r.ContentWith(name, r.NewValue), applier)
	}
}

func (r *drawnRotation) after(d time.Duration, do func()) {
	r.lastEventAt = simulator.Latest(r.lastEventAt, r.g.c.Now.Add(d))
	r.g.c.After(d, do)
}

// finishPlan lets everything happen that is planned, so that no write shares its second with that of a later action.
func (r *drawnRotation) finishPlan() { r.g.c.Advance(max(0, r.lastEventAt.Sub(r.g.c.Now))) }

// intervene is what the user does about a wait that does not end: fix what blocks the rollouts, and delete the Jobs and the Pods that are
// not newer than some sources. The policies stay as they are.
func (r *drawnRotation) intervene(sources []sourceref.Source) {
	r.g.c.Logf("the user intervenes")
	r.g.c.DeniesRestarts = false
	for _, name := range r.CopiesOf(simulator.AllSources...) {
		r.g.writeCleanly(name, r.g.repair)
	}
	r.g.c.Advance(simulator.Tolerance)
	r.g.c.DeleteJobs(r.Namespaces)
	for _, w := range r.g.c.SortedWorkloads() {
		if !slices.Contains(r.Namespaces, w.Key.Namespace()) {
			continue
		}
		w.Unblock()
		w.SetReleasePhase(simulator.Promoted)
		w.FollowAdvice()
		for _, p := range w.Live() {
			if slices.ContainsFunc(sources, p.Predates) {
				p.Evict()
			}
		}
	}
}

var waitForms = []runner.WaitForm{
	{ForWorkload: true},
	{ForSecret: true},
	{ForSecret: true, ByTime: true},
	{ForSecret: true, ByValue: true},
	{ForSecret: true, ByValue: true, Searches: true},
	{Searches: true},
	runner.PrintedPipeline, runner.PrintedPipeline,
}

// awaitedSources returns the sources whose older Pods block the wait.
func (r *drawnRotation) awaitedSources() []sourceref.Source {
	if r.Form.WithState {
		return slices.DeleteFunc(r.CopiesOf(simulator.AllSources...), r.isUnrelated)
	}
	if r.Form.Searches || r.Form.ForWorkload {
		return r.CopiesOf(simulator.AllSources...)
	}
	return r.CopiesOf(simulator.DB)
}
