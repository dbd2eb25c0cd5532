package histories

import (
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/judge"
)

// generator draws the histories for the judge.
type generator struct {
	*actor
	trace   *tracer
	hostile bool
	// latency delays all watches. outage is the longest time that a watch is broken, or a call is on its way.
	latency, outage time.Duration
	// ordered is true if the history may have limits and canaries. The others may have two leaders, who count separately.
	ordered       bool
	maxConcurrent *int32
	policy        v1alpha1.ClusterKickPolicySpec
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
		g.maxConcurrent = oneOf(t, "limit of the policy", nil, nil, nil, new(int32(1)))
	}
	g.trace.Limit = int(ptr.Deref(g.maxConcurrent, int32(c.restartLimit)))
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
		actions = slices.Concat(actions, []action{g.injectHazard, g.injectHazard})
	}
	return actions
}

func (g *generator) source(t *rapid.T) sourceref.Source {
	return oneOf(t, "source", slices.SortedFunc(maps.Keys(g.c.history), byName)...)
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
