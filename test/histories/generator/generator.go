package generator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/history"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// action draws an event. The event runs at once, or between two writes of a manager.
type action func(*rapid.T) func()

// Generator draws a history. Each history has the common actions, and some of the features.
type Generator struct {
	c       *runner.Cluster
	trace   *simulator.Tracer
	hostile bool
	// extraDraws takes nothing from rapid's sequence, so a choice that is added here leaves the other draws of a seed as they are.
	extraDraws *rand.Rand
	// questionDraws and outageDraws leave extraDraws as they are, too. asked holds the states that the plugin was asked about.
	questionDraws, outageDraws *rand.Rand
	asked                      map[string]bool
	// actions lists what may happen. An action that is listed twice happens twice as often.
	actions []action
	// latency delays all watches. outage is the longest time that a watch is broken, or a call is on its way.
	latency, outage time.Duration
	// twoLeaders is true if two managers may lead at once. They count separately, so limits and canaries are not promised.
	twoLeaders bool
	namespaces []string
	// namespaceObjects lets the aftermath create the namespaces again.
	namespaceObjects []client.Object
	kinds            []v1alpha1.WorkloadKind
	// fixed has the settings of the cluster policy that stay as they are during the history, and policy the last version of it.
	fixed, policy v1alpha1.ClusterKickPolicySpec
	// tenants is true if the namespaces have policies of their own.
	tenants bool
	// hasWreck is true if one workload crashes with any content.
	hasWreck bool
	// valueCount numbers the values and images.
	valueCount int
	// spreadValues are the values that rotations have set out to replace, or have copied to a second place.
	spreadValues []string
	// waits counts the rotations by the result of their last command.
	waits map[wait.Result]int
}

// New draws a cluster with workloads, a policy and a running KICK. A hostile history also has hazards.
func New(t *rapid.T, hostile bool) *Generator {
	seed := rapid.Uint64().Draw(t, "order of work")
	c := runner.New(t, seed)
	g := &Generator{
		c: c, trace: c.Trace, hostile: hostile, waits: map[wait.Result]int{}, twoLeaders: oneIn(t, "two leaders", 7),
		latency: millis(t, "latency", 0, 1, 40, 900, 4000), outage: millis(t, "outage", 0, 0, 1500, 20000),
		namespaces: []string{simulator.Namespace, "team1"}[:oneOf(t, "namespaces", 1, 2)],
		kinds:      oneOf(t, "kinds", simulator.BuiltinKinds, simulator.BuiltinKinds, simulator.AllKinds),
	}
	g.extraDraws = rand.New(rand.NewPCG(seed, 1))
	g.questionDraws = rand.New(rand.NewPCG(seed, 2))
	g.outageDraws = rand.New(rand.NewPCG(seed, 3))
	g.asked = map[string]bool{}
	c.TTL = history.DefaultRequestTTL // An earlier expiry would wake a workload that KICK has forgotten.
	c.HistoryTTL = history.DefaultTTL
	g.actions = g.commonActions()
	g.trace.Delayed(g.latency + 2*g.outage) // A broken watch may be followed by a slow call.
	c.FailOneIn = oneOf(t, "failing calls", 0, 0, 40, 8)
	c.CountsTerminating = rapid.Bool().Draw(t, "terminating Pods are counted")
	c.BinaryKey = "c"
	if hostile {
		c.KubeletLag = millis(t, "lag of the kubelets", 0, 300, 2000)
	}
	g.drawFixedSettings(t)
	g.createWorkloads(t)
	for _, add := range g.features() {
		if oneIn(t, "feature", 4) {
			add(t)
		}
	}
	if g.twoLeaders {
		g.actions = append(g.actions, g.toggleSecondLeader)
	}
	g.drawLimits(t)
	c.Advance(time.Hour + millis(t, "start", 1, 500, 990))
	g.writePolicy(t)()
	g.startManager(t)()
	c.Advance(time.Minute)
	return g
}

// Play draws the steps of the history, lets the faults end, and asks the judge. It returns the trace so far, and the number of rotations
// by the result of their last command.
func (g *Generator) Play(t *rapid.T) (judge.Trace, map[wait.Result]int) {
	t.Repeat(map[string]func(*rapid.T){"step": func(t *rapid.T) {
		oneOf(t, "action", g.actions...)(t)()
		g.c.Advance(millis(t, "pause", 1, 7, 90, 450, 1300, 2500, 7000, 20000, 45000))
		g.askPlugin()
		g.sometimesCauseOutage()
	}})
	g.end()
	g.rotateAtRest()
	g.namespaceObjects = g.c.Objects.All("Namespace") // The next step may delete one.
	g.failCanaryAndProceed(t)
	g.c.AskJudge()
	return g.trace.Trace, g.waits
}

// PlayAftermath deletes all namespaces after play. Some histories fill them again, and ask the judge once more.
func (g *Generator) PlayAftermath(t *rapid.T) {
	g.deleteAllNamespaces(t)
	if oneIn(t, "a canary that never starts", 3) {
		g.skipUnstartedCanary(t, g.namespaceObjects)
		g.c.AskJudge()
	}
}

func (g *Generator) createWorkloads(t *rapid.T) {
	c := g.c
	for _, in := range g.namespaces {
		c.Put(&corev1.Namespace{Name: in, Labels: map[string]string{"name": in}})
		for _, name := range simulator.AllSources {
			c.Write(simulator.CopyIn(in, name), g.newContent("a", "b", "c"))
		}
	}
	c.Advance(time.Minute)
	for _, in := range g.namespaces {
		for i := range max(oneOf(t, "workloads", 1, 2, 3), 2/len(g.namespaces)) {
			spec := simulator.WorkloadSpec{Replicas: oneOf[int32](t, "replicas", 1, 2, 3)}
			spec.ID.Layout = oneOf(t, "shape", 0, 1, 2, 3, 4, 5, 7)
			if oneIn(t, "declares a source", 6) {
				spec.ExtraSource = oneOf(t, "declared", simulator.AllSources...)
			}
			spec.ID.NeverRestarts = g.extraDraws.IntN(3) == 0 && len(simulator.PodLayouts[spec.ID.Layout].Apps) == 1
			w := c.Create(oneOf(t, "kind", g.kinds...), simulator.Qualified(fmt.Sprint("web", i), in), spec, drawModerateTiming(t))
			w.Parallel = true
		}
	}
	c.Advance(time.Hour)
}

// mayStandStill reports whether one Pod that is down blocks the rollout. KICK lets other namespaces use its slot then, so a history with
// such a workload has limits, but they are not promised.
func mayStandStill(w *simulator.Workload) bool { return w.IsArgoRollout() || !w.Parallel }

// drawModerateTiming lets every rollout finish within its deadline.
func drawModerateTiming(t *rapid.T) simulator.Timing {
	return simulator.Timing{
		Controller: millis(t, "controller", 10, 40, 700), Pull: millis(t, "pull", 20, 600, 3000, 75000),
		InitContainer: millis(t, "initial", 400, 9000), Startup: millis(t, "boot", 100, 1000, 8000, 40000),
		Refresh: millis(t, "refresh", 1000, 59000), Stop: millis(t, "stop", 700, 12000), Kill: millis(t, "kill", 1000, 30000),
		Schedule: millis(t, "schedule", 110, 110, 2500), Create: millis(t, "create", 30, 900),
	}
}

func (g *Generator) commonActions() []action {
	actions := []action{
		g.rotate, g.rotate, g.rotate, g.rotate, g.rotate, g.rotate, g.rotate, g.annotateSource, g.wait, g.wait, g.revoke,
		g.deploy, g.scale, g.deletePod, g.crash, g.hang, g.togglePause, g.askForRestart, g.undoRestart, g.dropRequest, g.stopFailed,
		g.rotateAndScale,
		g.writePolicy, g.denyRestarts, g.replaceManager, g.slowCall, g.breakWatches, g.deployBetweenWrites, g.applyOldPlan, g.exhaustNodes,
	}
	if g.hostile {
		actions = append(actions, slices.Repeat([]action{g.injectHazard}, 2)...)
	}
	if slices.Contains(g.kinds, v1alpha1.ArgoRollout) {
		actions = append(actions, g.promoteOrAbort, g.followAdvice)
	}
	return actions
}

func (g *Generator) addAction(weight int, added action) {
	g.actions = append(g.actions, slices.Repeat([]action{added}, weight)...)
}

func (g *Generator) source(t *rapid.T) sourceref.Source {
	return oneOf(t, "source", g.c.SortedSources()...)
}

func (g *Generator) workload(t *rapid.T) *simulator.Workload {
	return oneOf(t, "workload", g.c.SortedWorkloads()...)
}

func (g *Generator) wait(t *rapid.T) func() {
	seconds := oneOf(t, "seconds", 1, 10, 10, 35, 35, 65, 65, 130, 130, 1000)
	return func() { g.c.Advance(time.Duration(seconds) * time.Second) }
}

// newContent returns content that no source has had before. No value is a part of another.
func (g *Generator) newContent(keys ...string) map[string]string {
	data := map[string]string{}
	for _, key := range keys {
		g.valueCount++
		data[key] = fmt.Sprintf("%s-%05d", simulator.ContentMark, g.valueCount)
	}
	return data
}
