package histories

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
)

// The judge checks each history after its end, from the trace alone. A clean history has no hazard, and so no excuse.
func TestPromisesInCleanHistories(t *testing.T) { checkPromises(t, false) }

func TestPromisesInHostileHistories(t *testing.T) { checkPromises(t, true) }

func checkPromises(t *testing.T, hostile bool) {
	var histories, restarts, revocations, hazards int
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t, hostile)
		actions := g.actions()
		t.Repeat(map[string]func(*rapid.T){"step": func(t *rapid.T) {
			oneOf(t, "action", actions...)(t)()
			g.c.advance(millis(t, "pause", 1, 7, 90, 450, 1300, 2500, 7000, 20000, 45000))
		}})
		g.end()
		if broken := g.trace.Broken(); len(broken) > 0 {
			t.Fatalf("%s\n%s", g.oracle.recentLog(), strings.Join(broken, "\n"))
		}
		histories++
		restarts += len(g.trace.Patches)
		revocations += len(g.trace.Revocations)
		hazards += len(g.trace.Hazards)
	})
	t.Logf("%d histories, %d restarts, %d revocations, %d hazards", histories, restarts, revocations, hazards)
	if tried := restarts > 0 && revocations > 0 && hostile == (hazards > 0); usesDefaults() && !tried {
		t.Error("the histories have not tried what they are for")
	}
}

// generator draws the histories for the judge.
type generator struct {
	*actor
	trace   *tracer
	hostile bool
	// latency delays all watches. outage is the longest time that a watch is broken, or a call is on its way.
	latency, outage time.Duration
	// ordered is true if the history may have limits and canaries. The others may have two leaders, who count separately.
	ordered bool
	policy  v1alpha1.ClusterKickPolicySpec
}

func newGenerator(t *rapid.T, hostile bool) *generator {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	c.trace = &tracer{c: c, serving: map[*pod]*judge.Serving{}}
	g := &generator{
		actor: &actor{c: c, oracle: c.oracle}, trace: c.trace, hostile: hostile, ordered: !oneIn(t, "two leaders", 4),
		latency: millis(t, "latency", 0, 1, 40, 900, 4000), outage: millis(t, "outage", 0, 0, 1500, 20000),
	}
	c.failOneIn = oneOf(t, "failing calls", 0, 0, 40, 8)
	c.binaryKey = "c"
	if hostile {
		c.kubeletLag = millis(t, "lag of the kubelets", 0, 300, 2000)
	}
	if g.ordered {
		c.restartLimit = oneOf(t, "limit of the cluster", 50, 1, 2)
	}
	g.trace.ClusterLimit = c.restartLimit
	g.trace.ValueMark = contentMark
	g.trace.Lag = g.latency + 2*g.outage + tolerance // A broken watch may be followed by a slow call.
	for _, in := range []string{namespace, "team1"}[:oneOf(t, "namespaces", 1, 2)] {
		c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in}})
		for _, name := range allSources {
			c.write(copyIn(in, name), g.newContent("a", "b", "c"))
		}
		c.advance(time.Minute)
		for i := range oneOf(t, "workloads", 1, 2, 3) {
			spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2, 3), id: templateID{layout: oneOf(t, "shape", 0, 1, 2, 3, 4, 5, 7)}}
			c.create(workloadKey{oneOf(t, "kind", builtinKinds...), qualified(fmt.Sprint("web", i), in)}, spec, drawModerateTiming(t)).parallel = true
		}
	}
	c.advance(time.Hour + millis(t, "start", 1, 500, 990))
	g.writePolicy(t)()
	g.startManager(t)()
	c.advance(time.Minute)
	return g
}

// drawModerateTiming lets every rollout finish within its deadline.
func drawModerateTiming(t *rapid.T) timing {
	return timing{
		controller: millis(t, "controller", 10, 40, 700), pull: millis(t, "pull", 20, 600, 3000, 75000),
		initContainer: millis(t, "initial", 400, 9000), startup: millis(t, "boot", 100, 1000, 8000, 40000),
		refresh: millis(t, "refresh", 1000, 59000), stop: millis(t, "stop", 700, 12000), kill: millis(t, "kill", 1000, 30000),
		schedule: millis(t, "schedule", 110, 110, 2500), create: millis(t, "create", 30, 900),
	}
}

func (g *generator) actions() []action {
	actions := []action{
		g.rotate, g.rotate, g.rotate, g.rotate, g.rotate, g.annotateSource, g.wait, g.wait, g.revoke,
		g.deploy, g.deletePod, g.crash, g.hang, g.togglePause, g.askForRestart, g.undoRestart, g.dropRequest,
		g.writePolicy, g.denyRestarts, g.replaceManager, g.slowCall, g.breakWatches, g.deployBetweenWrites,
	}
	if !g.ordered {
		actions = append(actions, g.toggleSecondLeader)
	}
	if g.hostile {
		actions = append(actions, g.injectHazard, g.injectHazard)
	}
	return actions
}

func (g *generator) source(t *rapid.T) sourceref.Source {
	return oneOf(t, "source", slices.SortedFunc(maps.Keys(g.c.history), byName)...)
}

// writeCleanly writes new values in a second of their own, so that the write has a timestamp.
func (g *generator) writeCleanly(name sourceref.Source, edit func(map[string]string)) {
	history := g.c.history[name]
	g.c.advance(max(0, history[len(history)-1].at.Truncate(time.Second).Add(time.Second).Sub(g.c.now)))
	if current := g.c.sources[name]; current != nil && !g.c.second().After(current.written) {
		g.c.advance(time.Second)
	}
	data := g.c.previousContent(name, 0)
	edit(data)
	g.c.write(name, data)
}

// rotate changes one key. The value may be bad, or the write may drop another key, until the next rotation of the source.
func (g *generator) rotate(t *rapid.T) func() {
	name := g.source(t)
	key := oneOf(t, "key", "a", "b", "c")
	flaw := oneOf(t, "flaw", noDefect, noDefect, noDefect, noDefect, noDefect, noDefect, noDefect, crashes, exits)
	dropsKey := oneIn(t, "drops a key", 12) && key != "a"
	return func() {
		g.writeCleanly(name, func(data map[string]string) {
			g.repair(data)
			data[key] = g.newContent(key)[key] + string(flaw)
			if dropsKey {
				delete(data, "a")
			}
		})
	}
}

// repair replaces bad and missing values by new ones.
func (g *generator) repair(data map[string]string) {
	for _, key := range []string{"a", "b", "c"} {
		if data[key] == "" || hasDefect(selectKeys(data, []string{key})) {
			maps.Copy(data, g.newContent(key))
		}
	}
}

// injectHazard makes a write that may leave no timestamp, or that a container may see before KICK does.
func (g *generator) injectHazard(t *rapid.T) func() {
	name := g.source(t)
	how := oneOf(t, "hazard", "revert", "remove a key", "recreate", "any time")
	return func() {
		data := g.c.previousContent(name, 0)
		switch how {
		case "revert":
			data = g.c.previousContent(name, 1)
		case "remove a key":
			delete(data, "b")
		case "recreate":
			g.c.remove(name)
		default:
			maps.Copy(data, g.newContent("a"))
		}
		g.c.write(name, data)
		g.trace.hazard(name)
	}
}

func (g *generator) annotateSource(t *rapid.T) func() {
	name := g.source(t)
	byOwner := rapid.Bool().Draw(t, "by the owner")
	return func() { g.c.annotate(name, byOwner) }
}

// revoke runs a strict wait for the value that the key a of a Secret has now. The cluster goes on between the checks, and during them.
func (g *generator) revoke(t *rapid.T) func() {
	in := g.workload(t).key.namespace()
	name := copyIn(in, db)
	byValue := rapid.Bool().Draw(t, "by value")
	return func() {
		g.c.advance(2 * time.Second)
		options := wait.Options{Strict: true, Since: g.c.now, Keys: []string{"a"}}
		value := g.newContent("a")["a"]
		if byValue {
			options = wait.Options{Expected: scan.Expected{"a": credential.Value(value)}}
		}
		g.writeCleanly(name, func(data map[string]string) { g.repair(data); data["a"] = value })
		ctx, giveUp := context.WithCancel(quietCtx)
		defer giveUp()
		options.StartedAt = g.c.now
		options.Sleep = func(context.Context, time.Duration) bool {
			if g.c.advance(time.Second + g.c.now.Sub(options.StartedAt)/2); g.c.now.Sub(options.StartedAt) > 5*time.Minute {
				giveUp()
			}
			return true
		}
		var out strings.Builder
		session := g.c.pluginSession(&out)
		session.Client = pluginClient{c: g.c, afterPodList: func() { g.c.advance(300 * time.Millisecond) }}
		err := wait.ForSource(ctx, session, scan.Query{In: connection.SingleNamespace(in), Source: db}, options)
		g.oracle.logf("the wait for %s ends: %s%v", name, out.String(), err)
		g.trace.printed(fmt.Sprint(out.String(), err))
		if err == nil {
			g.trace.Revocations = append(g.trace.Revocations,
				judge.Revocation{At: g.c.now, Source: name.String(), Key: "a", New: value, All: g.trace.all()})
		}
	}
}

func (g *generator) deploy(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		g.trace.act(w, judge.Deployed)
		w.updateSpec(func(s *workloadSpec) { s.id.image++ })
	}
}

func (g *generator) deployBetweenWrites(t *rapid.T) func() {
	writes := rapid.IntRange(1, 3).Draw(t, "writes")
	event := oneOf(t, "event", g.deploy, g.togglePause)(t)
	return func() {
		for _, leader := range g.c.managers {
			leader.beforeWrite = atCall(writes, event)
		}
	}
}

func (g *generator) togglePause(t *rapid.T) func() {
	w := g.workload(t)
	return func() { g.setPaused(w, !w.spec.paused && w.key.kind == v1alpha1.Deployment) }
}

func (g *generator) setPaused(w *workload, paused bool) {
	switch {
	case paused == w.spec.paused:
	case paused:
		g.trace.act(w, judge.Paused)
	default:
		g.trace.act(w, judge.Resumed)
	}
	w.updateSpec(func(s *workloadSpec) { s.paused = paused })
}

func (g *generator) askForRestart(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		g.trace.act(w, judge.AskedForRestart)
		w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(g.c.now), RequestedBy: "alice"})
	}
}

func (g *generator) undoRestart(t *rapid.T) func() {
	w := g.workload(t)
	rarely := oneIn(t, "undo", 3)
	return func() {
		if rarely && w.spec.id.stamp != "" {
			g.trace.act(w, judge.RemovedStamp)
			w.updateSpec(func(s *workloadSpec) { s.id.stamp = "" })
		}
	}
}

// dropRequest deletes a request. Under a policy with canaries that is a hazard, because the request has the result of the canary.
func (g *generator) dropRequest(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		if g.policy.Restart.Canary > 0 {
			if !g.hostile {
				return
			}
			for _, name := range w.layoutOf(w.spec.id).sources() {
				g.trace.hazard(name)
			}
		}
		g.oracle.logf("the request of %s is deleted", w.key)
		g.trace.act(w, judge.DeletedRequest)
		g.c.deleteObject(requestAddress(w.key))
	}
}

// halfHourZone shifts an hourly window to where it is closed in UTC.
const halfHourZone, openMinutes = "Asia/Kolkata", 20

// writePolicy writes the only policy. Its delays are often the defaults.
func (g *generator) writePolicy(t *rapid.T) func() {
	spec := v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}}
	noted := judge.Policy{Suspended: oneIn(t, "suspend", 6), DryRun: oneIn(t, "dry run", 12), Soak: 15 * time.Second}
	spec.Suspend = noted.Suspended
	spec.DryRun = noted.DryRun
	spec.Restart.Downtime = v1alpha1.DowntimeAccept
	spec.Restart.CanarySoak = &v1alpha1.Duration{Duration: noted.Soak}
	if oneIn(t, "default delays", 2) { // The model's API server applies no defaults.
		spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		spec.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
		spec.Restart.MinInterval = &v1alpha1.Duration{Duration: 30 * time.Second}
	}
	if oneIn(t, "window", 5) {
		spec.Schedule.Windows = []v1alpha1.Window{
			{Kind: v1alpha1.WindowAllow, Cron: "0 * * * *", Duration: fmt.Sprint(openMinutes, "m"), TimeZone: halfHourZone},
		}
		noted.Zone = must(time.LoadLocation(halfHourZone))
		noted.OpenMinutes = openMinutes
	}
	if g.ordered && oneIn(t, "limit", 4) {
		noted.MaxConcurrent = 1
		spec.Restart.MaxConcurrent = new(int32(1))
	}
	if g.ordered && oneIn(t, "canary", 2) {
		noted.Canary = true
		spec.Restart.Canary = 1
	}
	return func() { g.applyPolicy(spec, noted) }
}

func (g *generator) applyPolicy(spec v1alpha1.ClusterKickPolicySpec, noted judge.Policy) {
	noted.At = g.c.now
	g.policy = spec
	g.trace.Policies = append(g.trace.Policies, noted)
	g.c.setClusterPolicy("all", spec)
}

func (g *generator) startManager(t *rapid.T) func() {
	skew := drawSkew(t)
	return func() { g.c.startManager(g.latency, skew) }
}

// replaceManager kills a manager now or before one of its next writes. Its successor comes before the API server forgets old versions.
func (g *generator) replaceManager(t *rapid.T) func() {
	writes := rapid.IntRange(0, 4).Draw(t, "writes")
	down := millis(t, "down", 0, 3000, 45000)
	start := g.startManager(t)
	return func() {
		if len(g.c.managers) == 0 {
			return
		}
		leader := g.c.managers[0]
		die := func() {
			leader.stop()
			g.c.after(down, start)
		}
		if leader.beforeWrite = atCall(writes, die); writes == 0 {
			die()
		}
	}
}

func (g *generator) toggleSecondLeader(t *rapid.T) func() {
	start := g.startManager(t)
	return func() {
		if len(g.c.managers) > 1 {
			g.c.managers[0].stop()
		} else {
			start()
		}
	}
}

func (g *generator) slowCall(t *rapid.T) func() {
	writes := rapid.IntRange(1, 4).Draw(t, "writes")
	return func() {
		for _, leader := range g.c.managers {
			leader.beforeWrite = atCall(writes, func() { leader.stall(g.outage) })
		}
	}
}

func (g *generator) breakWatches(*rapid.T) func() {
	return func() {
		for _, leader := range g.c.managers {
			leader.breakWatches(g.outage)
		}
	}
}

// end stops the faults and opens the gates. It writes no source that has good content, because a further change would hide a loss. Neither
// does it touch an open policy, because that would hide a missing requeue.
func (g *generator) end() {
	c := g.c
	c.failOneIn = 0
	g.leaveOneManager()
	c.setDenyRestarts(false)
	if noted := g.trace.Policies[len(g.trace.Policies)-1]; noted.Suspended || noted.DryRun {
		spec := g.policy
		noted.Suspended = false
		noted.DryRun = false
		spec.Suspend = false
		spec.DryRun = false
		g.applyPolicy(spec, noted)
	}
	for _, name := range slices.SortedFunc(maps.Keys(c.history), byName) {
		g.writeCleanly(name, g.repair)
	}
	for _, w := range c.sortedWorkloads() {
		g.setPaused(w, false)
	}
	c.advance(8 * time.Hour)
	g.trace.End = judge.End{At: c.now, All: g.trace.all()}
	g.trace.End.WritesAtRest = g.writesAtRest(c.managers[0])
}
