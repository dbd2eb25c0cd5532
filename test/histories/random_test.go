package histories

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// defaults of rapid's flags. The seed is fixed, so only a change of the code can make a run fail. The soak draws new seeds.
var defaults = map[string]string{
	"rapid.checks": "60", "rapid.steps": "180", "rapid.seed": "1", "rapid.nofailfile": "true",
}

func TestMain(m *testing.M) {
	for name, value := range defaults {
		must(name, flag.Set(name, value))
	}
	os.Exit(m.Run())
}

// KICK keeps its promises at every step. Once the cluster is repaired and calm, every request ends and every Pod is fresh.
func TestRandomHistories(t *testing.T) {
	steps, stamps := 0, 0
	counts := map[string]int{}
	rapid.Check(t, func(t *rapid.T) {
		m := newMachine(t)
		actions := m.actions()
		t.Repeat(map[string]func(*rapid.T){"step": func(t *rapid.T) {
			steps++
			oneOf(t, "action", actions...)(t)()
			m.c.pass(millis(t, "pause", 0, 0, 7, 90, 450, 800, 1300, 2500, 7000, 45000))
			m.judge.onlyStaleWait()
			m.judge.report()
		}})
		m.settle()
		stamps += m.judge.stamped
		for name, n := range m.judge.counts {
			counts[name] += n
		}
	})
	t.Logf("%d steps, %d restarts", steps, stamps)
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[name], name)
	}
}

// contentMark is in every value of every source.
const contentMark = "hidden"

// machine acts on a cluster at random.
type machine struct {
	c     *cluster
	judge *judge
	// values numbers the contents.
	values int
}

func newMachine(t *rapid.T) *machine {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	m := &machine{judge: c.judge, c: c}
	m.c.countsTerminating = rapid.Bool().Draw(t, "Pods that shut down are counted")
	m.c.now = noon.Add(time.Duration(rapid.IntRange(0, 999).Draw(t, "start")) * time.Millisecond)
	for _, name := range allSources {
		m.c.write(name, m.fresh("a", "b"))
		m.c.pass(millis(t, "apart", 0, 300, 2000, 60000))
	}
	for i := range rapid.IntRange(1, 3).Draw(t, "workloads") {
		kind := rapid.SampledFrom(everyKind).Draw(t, "kind")
		m.c.create(workloadKey{kind, fmt.Sprintf("web%d", i)}, drawSpec(t, kind), drawPace(t))
	}
	m.c.editPolicy("first", func(p *v1alpha1.KickPolicySpec) { *p = drawPolicy(t) })
	m.c.pass(millis(t, "before", 0, 500, 5000, 3600000))
	m.c.ttl = time.Duration(oneOf(t, "TTL", 180, 180, 1)) * time.Minute
	m.c.startManager(drawLatency(t), drawSkew(t))
	return m
}

// fresh is a content that was never there before.
func (m *machine) fresh(keys ...string) map[string]string {
	data := map[string]string{}
	for _, key := range keys {
		m.values++
		data[key] = fmt.Sprintf("%s-%d", contentMark, m.values)
	}
	return data
}

func drawSpec(t *rapid.T, kind v1alpha1.WorkloadKind) workloadSpec {
	spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 0, 1, 1, 2, 2, 3, 3, 9)}
	spec.id.shape = rapid.IntRange(0, len(shapes)-1).Draw(t, "shape")
	if kind != v1alpha1.Deployment {
		spec.onDelete = oneIn(t, "on delete", 8)
	}
	if kind == v1alpha1.StatefulSet && !spec.onDelete {
		spec.partition = int32(max(0, rapid.IntRange(-6, 1).Draw(t, "partition")))
	}
	return spec
}

func drawPace(t *rapid.T) pace {
	return pace{
		controller: millis(t, "controller", 10, 10, 40, 700, 5000), pull: millis(t, "pull", 20, 100, 600, 3000, 300000),
		initial: millis(t, "initial", 400, 400, 300000), boot: millis(t, "boot", 100, 1000, 8000, 120000),
		refresh: millis(t, "refresh", 1000, 59000, 115000), stop: millis(t, "stop", 700, 700, 700, 12000, 600000),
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
	p.Suspend, p.DryRun = oneIn(t, "suspend", 10), oneIn(t, "dry run", 10)
	if oneIn(t, "select", 4) {
		p.Discovery.WorkloadSelector.MatchLabels = map[string]string{"app": "web"}
	}
	if oneIn(t, "depend", 4) {
		p.Discovery.DependencySelector = &metav1.LabelSelector{MatchLabels: map[string]string{"tier": "db"}}
	}
	if oneIn(t, "by key", 4) {
		p.Discovery.Granularity = v1alpha1.GranularityKey
	}
	p.Schedule.Windows = rapid.SampledFrom([][]v1alpha1.Window{
		nil, nil, nil, {allowFour}, {denyFive}, {allowFour, denyFive}, {unreadable},
	}).Draw(t, "windows")
	seconds := func(label string, choices ...int) *v1alpha1.Duration {
		return &v1alpha1.Duration{Duration: time.Duration(rapid.SampledFrom(choices).Draw(t, label)) * time.Second}
	}
	p.Restart = v1alpha1.Restart{
		QuietPeriod: seconds("quiet", 0, 0, 5, 90), MaxQuiet: seconds("max quiet", 60, 20, 300),
		MinInterval: seconds("interval", 0, 0, 30, 600), RolloutDeadline: seconds("deadline", 900, 120),
	}
	if oneIn(t, "flux", 5) {
		waits := !oneIn(t, "windows alone", 4)
		p.GitOps = v1alpha1.GitOps{Provider: v1alpha1.ProviderFlux, RequireReconciled: &waits}
	}
	if oneIn(t, "limit", 4) {
		one := int32(1)
		p.Restart.MaxConcurrent = &one
	}
	p.Restart.Canary = oneOf[int32](t, "canaries", 0, 0, 0, 1, 2)
	return p
}

// oneOf draws each choice about equally often. On its own, rapid favours the first choices.
func oneOf[T any](t *rapid.T, label string, choices ...T) T {
	return choices[below(t, label, len(choices))]
}

// oneIn is true about once in n draws.
func oneIn(t *rapid.T, label string, n int) bool { return below(t, label, n) == 0 }

func below(t *rapid.T, label string, n int) int {
	return rand.New(rand.NewPCG(rapid.Uint64().Draw(t, label), rapid.Uint64().Draw(t, label))).IntN(n)
}

func millis(t *rapid.T, label string, choices ...int) time.Duration {
	return time.Duration(oneOf(t, label, choices...)) * time.Millisecond
}

// settle lets everything hold still, permits everything, and waits.
func (m *machine) settle() {
	c := m.c
	m.permit()
	for i := 0; i < 24 && (i < 2 || m.open() != ""); i++ {
		c.pass(30 * time.Minute)
		m.proceed()
		m.replaceByHand(c.touchedAt.Add(settledAfter))
	}
	if open := m.open(); open != "" {
		m.judge.fail("I2: still open after twelve hours: %s", open)
	}
	for _, w := range c.sortedWorkloads() {
		if r := c.objects.request(w.key); r != nil && r.Status.Phase == v1alpha1.PhaseFailed {
			m.judge.counts[givenUp]++
			continue
		}
		m.judge.carry(w.live(), c.truth(w), "settled")
	}
	m.judge.report()
	m.idle(c.managers[0])
	m.judge.report()
}

// permit leaves one healthy manager in a repaired cluster.
func (m *machine) permit() {
	c := m.c
	for len(c.managers) > 1 {
		c.managers[1].stop()
	}
	c.pass(time.Hour) // Killed managers get their successors.
	for len(c.managers) > 1 {
		c.managers[1].stop()
	}
	if len(c.managers) == 0 { // The last one was killed at a write of that hour.
		c.startManager(0, 0)
	}
	c.managers[0].beforeWrite = nil
	m.repair()
}

// repair removes all that holds restarts back for good.
func (m *machine) repair() {
	c := m.c
	c.denies = false
	for _, object := range c.objects.all("KickPolicy") {
		c.editPolicy(object.GetName(), func(p *v1alpha1.KickPolicySpec) {
			p.Suspend, p.DryRun = false, false
			if slices.Contains(p.Schedule.Windows, unreadable) {
				p.Schedule.Windows = nil
			}
		})
	}
	for _, name := range allSources {
		data := m.fresh("a", "b", "c")
		if present := c.sources[name]; present != nil {
			maps.Copy(data, present.data)
		}
		c.write(name, data)
	}
	for _, w := range c.sortedWorkloads() {
		w.pace.stuck = false
		c.reconcile(w.key, inSync)
		w.respec(func(s *workloadSpec) { s.paused, s.partition = false, 0 })
	}
}

// open names the requests and rollouts that have not ended.
func (m *machine) open() string {
	var open []string
	for _, w := range m.c.sortedWorkloads() {
		if r := m.c.objects.request(w.key); r != nil && !r.Status.Phase.Terminal() {
			open = append(open, fmt.Sprintf("%s %s/%s", r.Name, r.Status.Phase, reasonOf(&r.Status)))
		}
		if !w.completed {
			open = append(open, w.key.String())
		}
	}
	return strings.Join(open, ", ")
}

// replaceByHand deletes the old Pods of workloads with the strategy OnDelete: the Pods of a former template, and the Pods from before
// the given time while a request is open.
func (m *machine) replaceByHand(lastChange time.Time) {
	for _, w := range m.c.sortedWorkloads() {
		r := m.c.objects.request(w.key)
		for _, p := range w.live() {
			awaited := r != nil && !r.Status.Phase.Terminal() && p.created.Before(lastChange)
			if w.spec.onDelete && (p.revision.id != w.spec.id || awaited) {
				w.deletePod(p)
			}
		}
	}
}

// idle checks that KICK writes nothing while nothing happens, however often it reconciles.
func (m *machine) idle(leader *manager) {
	reconcileAll := func(then time.Duration) {
		for _, name := range allSources {
			leader.changes.Add(sourceKey(name))
		}
		for key := range m.c.workloads {
			leader.restarts.Add(key.queued())
		}
		m.c.pass(then)
	}
	reconcileAll(9 * time.Hour) // Every request that expires is gone by then.
	before := m.judge.writes
	for range 5 {
		reconcileAll(time.Minute)
	}
	if n := m.judge.writes - before; n > 0 {
		m.judge.fail("%d writes, and nothing has happened", n)
	}
}
