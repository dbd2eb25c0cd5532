package histories

import (
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/prose"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// defaults holds the defaults of rapid's flags. The seed is fixed, so only a change of the code can make a run fail.
var defaults = map[string]string{"rapid.checks": "70", "rapid.steps": "180", "rapid.seed": "1", "rapid.nofailfile": "true"}

var allHistories = flag.Bool("all-histories", false, "play all random histories of the fixed seed, instead of the first fifth")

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
		must.Value(name, flag.Set(name, value))
	}
	flag.Parse()
	switch {
	case *allHistories, !usesDefaults():
	case testing.Short():
		must.Value("rapid.checks", flag.Set("rapid.checks", "15")) // With -short, rapid plays a fifth.
	default:
		must.Value("rapid.checks", flag.Set("rapid.checks", "14"))
	}
	debug.SetGCPercent(800) // The heap is small, so the default collects all the time.
	os.Exit(m.Run())
}

// scenario is a test with a fixed sequence of events. It starts with a workload of three replicas that reads the Secret db, under a policy
// without restrictions.
type scenario struct {
	*testing.T
	c *runner.Cluster
	w *simulator.Workload
	// uncounted is the number of restarts that only set the scenario up.
	uncounted int
}

func newScenario(t *testing.T, kind v1alpha1.WorkloadKind, seed uint64) *scenario {
	s := newEmptyScenario(t, seed)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-1"})
	s.c.Advance(time.Minute)
	s.w = s.c.Create(kind, "web", simulator.WorkloadSpec{Replicas: 3}, simulator.FastTiming)
	s.c.Advance(time.Minute)
	s.c.EditPolicy("all", func(*v1alpha1.KickPolicySpec) {})
	return s
}

// newEmptyScenario has the judge check the scenario at its end. The judge learns of no policy, so the scenario itself checks those rules.
func newEmptyScenario(t *testing.T, seed uint64) *scenario {
	c := runner.New(t, seed)
	c.Trace.Policies = []judge.Policy{{}}
	askJudge := c.AskJudge
	t.Cleanup(func() {
		askJudge()
		askJudge = nil // Package testing keeps this function until all parallel tests have ended, and the table has thousands.
	})
	return &scenario{T: t, c: c}
}

// forEachKind runs a scenario once for each kind of workload.
func forEachKind(t *testing.T, run func(*scenario)) {
	for _, kind := range simulator.BuiltinKinds {
		t.Run(string(kind), func(t *testing.T) { run(newScenario(t, kind, 1)) })
	}
}

func (s *scenario) startLeader() *runner.Manager { return s.c.StartManager(0, 0) }

// rotate gives the Secret another value, half way through a second.
func (s *scenario) rotate(value string) {
	s.c.Advance(1500 * time.Millisecond)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-" + value})
}

func (s *scenario) restarts() int { return len(s.c.Trace.Patches) - s.uncounted }

func (s *scenario) expectRestarts(want int) {
	s.Helper()
	if s.restarts() != want {
		s.Errorf("%d restarts, want %d\n%s", s.restarts(), want, s.c.RecentLog())
	}
}

func (s *scenario) expectPhase(want ...v1alpha1.Phase) {
	s.Helper()
	if r := s.c.Objects.Request(s.w.Key); r == nil || !slices.Contains(want, r.Status.Phase) {
		s.Fatalf("%s\nthe request is %+v, want phase %s", s.c.RecentLog(), r, want)
	}
}

// expectFresh checks that every Pod has the current content of its sources.
func (s *scenario) expectFresh() {
	s.Helper()
	if lacking := s.w.LackingSources(); len(lacking) > 0 {
		s.Errorf("%s\nthe Pods lack the content of %v", s.c.RecentLog(), lacking)
	}
}

func (s *scenario) editPolicy(edit func(*v1alpha1.KickPolicySpec)) { s.c.EditPolicy("all", edit) }

// withoutCanary is for a scenario that needs several restarts with one value, or a bad value behind a successful restart.
func withoutCanary(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = new(int32(0)) }

func (s *scenario) expectRevocation(g *runner.Guide) {
	s.Helper()
	if !g.MayRevokeWithin(time.Hour) {
		s.Fatalf("%s\nthe wait does not exit with 0", s.c.RecentLog())
	}
}

func (s *scenario) expectNoRevocation(g *runner.Guide, says string) {
	s.Helper()
	if g.MayRevokeWithin(time.Hour) || !strings.Contains(prose.Unwrapped(g.Output.String()), says) {
		s.Fatalf("%s\nthe wait should go on, and say %q", s.c.RecentLog(), says)
	}
}

// scanBeforeRotation runs the first command of the pipeline of docs/rotation.md.
func (s *scenario) scanBeforeRotation() *runner.Guide { return s.c.StartGuide(s.TempDir()) }

// newScene has 25 workloads with five sources each, in three namespaces. They are so old that none has a KickRequest. The scenario's own
// workload has many Pods, and has the canary api beside it.
func newScene(t *testing.T, pods int32) (s *scenario, canary *simulator.Workload) {
	s = newEmptyScenario(t, 1)
	add := func(kind v1alpha1.WorkloadKind, name, in string, replicas int32) *simulator.Workload {
		return s.c.Create(kind, simulator.Qualified(name, in), simulator.WorkloadSpec{Replicas: replicas, ID: simulator.TemplateID{Layout: simulator.FiveSources}}, simulator.FastTiming)
	}
	for i, in := range []string{simulator.Namespace, "billing", "search"} {
		s.c.Put(&corev1.Namespace{Name: in})
		for _, source := range simulator.PodLayouts[simulator.FiveSources].Sources() {
			s.c.Write(simulator.CopyIn(in, source), map[string]string{runner.PasswordKey: simulator.ContentMark + "-of-" + source.String()})
			s.c.Advance(time.Minute)
		}
		for n := range []int{15, 4, 4}[i] {
			add(simulator.BuiltinKinds[n%len(simulator.BuiltinKinds)], fmt.Sprintf("service-%c", 'a'+n), in, 2)
		}
	}
	canary = add(v1alpha1.Deployment, "api", simulator.Namespace, 2)
	s.w = add(v1alpha1.Deployment, "web", simulator.Namespace, pods)
	s.c.Advance(time.Hour)
	s.setScenePolicy(func(*v1alpha1.ClusterKickPolicySpec) {})
	s.startLeader()
	s.c.Advance(48 * time.Hour)
	if requests := s.c.Objects.All("KickRequest"); len(requests) > 0 {
		t.Fatalf("%d requests are left", len(requests))
	}
	return s, canary
}

func (s *scenario) setScenePolicy(edit func(*v1alpha1.ClusterKickPolicySpec)) {
	quiet := &v1alpha1.Duration{Duration: simulator.DefaultQuiet}
	spec := v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}, Restart: v1alpha1.Restart{QuietPeriod: quiet, MaxQuiet: quiet}}
	edit(&spec)
	s.c.SetClusterPolicy("all", spec)
	s.c.Advance(time.Second)
}

var atNight = v1alpha1.Schedule{Windows: []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "2h"}}}
