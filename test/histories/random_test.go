package histories

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// defaults holds the defaults of rapid's flags. The seed is fixed, so only a change of the code can make a run fail. The soak test draws
// new seeds.
var defaults = map[string]string{
	"rapid.checks": "60", "rapid.steps": "180", "rapid.seed": "1", "rapid.nofailfile": "true",
}

// usesDefaults reports whether rapid draws the histories whose counts are in testdata.
func usesDefaults() bool {
	for name, value := range defaults {
		if flag.Lookup(name).Value.String() != value {
			return false
		}
	}
	return true
}

func TestMain(m *testing.M) {
	for name, value := range defaults {
		must(name, flag.Set(name, value))
	}
	debug.SetGCPercent(800) // The heap is small, so the default collects all the time.
	os.Exit(m.Run())
}

// The invariants hold at every step. Once nothing blocks restarts and nothing else happens, every request finishes and every Pod is fresh.
func TestRandomHistories(t *testing.T) {
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newActor(t)
		actions := a.actions()
		t.Repeat(map[string]func(*rapid.T){"step": func(t *rapid.T) {
			oneOf(t, "action", actions...)(t)()
			a.c.advance(millis(t, "pause", 0, 0, 7, 90, 450, 800, 1300, 2500, 7000, 45000))
			a.oracle.report()
		}})
		a.converge()
		counts.add(a.oracle)
	})
	counts.check(t)
}

// allKinds are the kinds of the random histories. Their policies select all of them.
var allKinds = append(slices.Clone(builtinKinds), v1alpha1.ArgoRollout)

// contentMark is in every value of every source.
const contentMark = "hidden"

// actor acts on a cluster at random.
type actor struct {
	c      *cluster
	oracle *oracle
	// valueCount numbers the contents.
	valueCount int
}

func newActor(t *rapid.T) *actor {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	a := &actor{oracle: c.oracle, c: c}
	a.c.countsTerminating = rapid.Bool().Draw(t, "Pods that shut down are counted")
	a.c.now = startTime.Add(time.Duration(rapid.IntRange(0, 999).Draw(t, "start")) * time.Millisecond)
	c.immutable[mail] = oneIn(t, "immutable", 5)
	for _, name := range allSources {
		if keys := oneOf(t, "first keys", "ab", "ab", "ab", "ab", "ab", "ab", "b", ""); keys != "" { // A source or a key may come late.
			a.c.write(name, a.newContent(strings.Split(keys, "")...))
		}
		a.c.advance(millis(t, "apart", 0, 300, 2000, 60000))
	}
	for i := range rapid.IntRange(1, 3).Draw(t, "workloads") {
		kind := oneOf(t, "kind", allKinds...)
		a.c.create(workloadKey{kind, fmt.Sprintf("web%d", i)}, drawSpec(t, kind), drawTiming(t))
	}
	a.c.editPolicy("first", func(p *v1alpha1.KickPolicySpec) { *p = drawPolicy(t) })
	a.c.advance(millis(t, "before", 0, 500, 5000, 3600000))
	a.c.ttl = time.Duration(oneOf(t, "TTL", 180, 180, 1)) * time.Minute
	a.c.startManager(drawLatency(t), drawSkew(t))
	return a
}

// newContent returns content that no source has had before.
func (a *actor) newContent(keys ...string) map[string]string {
	data := map[string]string{}
	for _, key := range keys {
		a.valueCount++
		data[key] = fmt.Sprintf("%s-%d", contentMark, a.valueCount)
	}
	return data
}

func drawSpec(t *rapid.T, kind v1alpha1.WorkloadKind) workloadSpec {
	spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 0, 1, 1, 2, 2, 3, 3, 9)}
	spec.id.layout = rapid.IntRange(0, len(podLayouts)-1).Draw(t, "shape")
	spec.extraSource = drawExtraSource(t)
	if kind == v1alpha1.StatefulSet || kind == v1alpha1.DaemonSet {
		spec.onDelete = oneIn(t, "on delete", 8)
	}
	if kind == v1alpha1.StatefulSet && !spec.onDelete {
		spec.partition = int32(max(0, rapid.IntRange(-6, 1).Draw(t, "partition")))
	}
	return spec
}

func drawTiming(t *rapid.T) timing {
	return timing{
		controller: millis(t, "controller", 10, 10, 40, 700, 5000), pull: millis(t, "pull", 20, 100, 600, 3000, 300000),
		initContainer: millis(t, "initial", 400, 400, 300000), startup: millis(t, "boot", 100, 1000, 8000, 120000),
		refresh: millis(t, "refresh", 1000, 59000, 115000), stop: millis(t, "stop", 700, 700, 700, 12000, 600000),
		schedule: millis(t, "schedule", 110, 110, 110, 110, 2500, 200000), create: millis(t, "create", 30, 30, 900, 3500),
		postStart: millis(t, "hook", 0, 0, 0, 0, 30000, 150000), kill: millis(t, "kill", 1000, 30000, 150000, 300000),
		stuck: oneIn(t, "stuck", 10),
	}
}

func drawLatency(t *rapid.T) time.Duration {
	return millis(t, "latency", 0, 1, 40, 900, 4000, 70000)
}

func drawSkew(t *rapid.T) time.Duration {
	return millis(t, "skew", 0, 0, 0, 0, 301, -301, 1703, -1703, 2707, -2707, 3600123, -3600123, 86400123)
}

func drawPolicy(t *rapid.T) (p v1alpha1.KickPolicySpec) {
	p.Suspend = oneIn(t, "suspend", 10)
	p.DryRun = oneIn(t, "dry run", 10)
	p.Discovery.Kinds = allKinds
	if oneIn(t, "trust", 3) {
		p.Adoption = v1alpha1.AdoptionTrust
	}
	if oneIn(t, "select", 4) {
		p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": "web"}
	}
	if oneIn(t, "depend", 4) {
		p.Discovery.DependencySelector = &metav1.LabelSelector{MatchLabels: map[string]string{"tier": "db"}}
	}
	if oneIn(t, "one kind", 5) {
		p.Discovery.SourceKinds = []v1alpha1.SourceKind{oneOf(t, "source kind", v1alpha1.Secret, v1alpha1.ConfigMap)}
	}
	if oneIn(t, "auto reload all", 5) { // No workload opts out, so the policy has to act like any other.
		p.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
		p.Discovery.Reloader = &v1alpha1.ReloaderSettings{AutoReloadAll: true}
	}
	if oneIn(t, "by key", 4) {
		p.Discovery.Granularity = v1alpha1.GranularityKey
	}
	p.Schedule.Windows = rapid.SampledFrom([][]v1alpha1.Window{
		nil, nil, nil, {allowWindow}, {denyWindow}, {allowWindow, denyWindow}, {invalidWindow},
	}).Draw(t, "windows")
	seconds := func(label string, choices ...int) *v1alpha1.Duration {
		return &v1alpha1.Duration{Duration: time.Duration(rapid.SampledFrom(choices).Draw(t, label)) * time.Second}
	}
	p.Restart = v1alpha1.Restart{
		QuietPeriod: seconds("quiet", 0, 0, 5, 90), MaxQuiet: seconds("max quiet", 60, 20, 300),
		MinInterval: seconds("interval", 0, 0, 30, 600), RolloutDeadline: seconds("deadline", 900, 120),
	}
	p.Restart.Downtime = oneOf(t, "downtime", "", v1alpha1.DowntimeAccept)
	if oneIn(t, "flux", 5) {
		waits := !oneIn(t, "windows alone", 4)
		p.GitOps = v1alpha1.GitOps{Provider: v1alpha1.ProviderFlux, RequireReconciled: &waits}
	}
	if oneIn(t, "limit", 4) {
		one := int32(1)
		p.Restart.MaxConcurrent = &one
	}
	p.Restart.Canary = oneOf[int32](t, "canaries", 0, 0, 0, 1, 2)
	p.Restart.CanarySoak = drawSoak(t)
	return p
}

// oneOf draws each choice about equally often. On its own, rapid favours the first choices.
func oneOf[T any](t *rapid.T, label string, choices ...T) T {
	return choices[drawIndex(t, label, len(choices))]
}

// oneIn is true about once in n draws.
func oneIn(t *rapid.T, label string, n int) bool { return drawIndex(t, label, n) == 0 }

func drawIndex(t *rapid.T, label string, n int) int {
	return rand.New(rand.NewPCG(rapid.Uint64().Draw(t, label), rapid.Uint64().Draw(t, label))).IntN(n)
}

func millis(t *rapid.T, label string, choices ...int) time.Duration {
	return time.Duration(oneOf(t, label, choices...)) * time.Millisecond
}
