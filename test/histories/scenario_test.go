package histories

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/ledger"
	"github.com/kick-dev/kick/test/histories/judge"
)

// fastTiming lets every step of a Pod happen within two seconds.
var fastTiming = timing{
	controller: 20 * time.Millisecond, pull: 50 * time.Millisecond, initContainer: 400 * time.Millisecond, startup: time.Second,
	schedule: 110 * time.Millisecond, refresh: time.Minute, stop: 700 * time.Millisecond,
}

var builtinKinds = []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet}

// scenario is a test with a fixed sequence of events. It starts with a workload of three replicas that reads the Secret db, under a policy
// without restrictions.
type scenario struct {
	*testing.T
	c *cluster
	w *workload
	// uncounted is the number of restarts that only set the scenario up.
	uncounted int
}

func newScenario(t *testing.T, kind v1alpha1.WorkloadKind, seed uint64) *scenario {
	s := newEmptyScenario(t, seed)
	s.c.write(db, map[string]string{"a": contentMark + "-1"})
	s.c.advance(time.Minute)
	s.w = s.c.create(workloadKey{kind, "web"}, workloadSpec{replicas: 3}, fastTiming)
	s.c.advance(time.Minute)
	s.c.editPolicy("all", func(*v1alpha1.KickPolicySpec) {})
	return s
}

// newEmptyScenario has the judge check the scenario at its end. The judge learns of no policy, so the scenario itself checks those rules.
func newEmptyScenario(t *testing.T, seed uint64) *scenario {
	c := newCluster(t, seed)
	c.trace.Policies = []judge.Policy{{}}
	askJudge := c.askJudge
	t.Cleanup(func() {
		askJudge()
		askJudge = nil // Package testing keeps this function until all parallel tests have ended, and the table has thousands.
	})
	return &scenario{T: t, c: c}
}

// forEachKind runs a scenario once for each kind of workload.
func forEachKind(t *testing.T, run func(*scenario)) {
	for _, kind := range builtinKinds {
		t.Run(string(kind), func(t *testing.T) { run(newScenario(t, kind, 1)) })
	}
}

func (s *scenario) startLeader() *manager { return s.c.startManager(0, 0) }

// rotate gives the Secret another value, half way through a second.
func (s *scenario) rotate(value string) {
	s.c.advance(1500 * time.Millisecond)
	s.c.write(db, map[string]string{"a": contentMark + "-" + value})
}

func (s *scenario) restarts() int { return len(s.c.trace.Patches) - s.uncounted }

func (s *scenario) expectRestarts(want int) {
	s.Helper()
	if s.restarts() != want {
		s.Errorf("%d restarts, want %d\n%s", s.restarts(), want, s.c.recentLog())
	}
}

func (s *scenario) expectPhase(want ...v1alpha1.Phase) {
	s.Helper()
	if r := s.c.objects.request(s.w.key); r == nil || !slices.Contains(want, r.Status.Phase) {
		s.Fatalf("%s\nthe request is %+v, want phase %s", s.c.recentLog(), r, want)
	}
}

// expectFresh checks that every Pod has the current content of its sources.
func (s *scenario) expectFresh() {
	s.Helper()
	if lacking := s.w.lackingSources(); len(lacking) > 0 {
		s.Errorf("%s\nthe Pods lack the content of %v", s.c.recentLog(), lacking)
	}
}

func (s *scenario) editPolicy(edit func(*v1alpha1.KickPolicySpec)) { s.c.editPolicy("all", edit) }

func (c *cluster) describeRequest(w *workload) string {
	r := c.objects.request(w.key)
	if r == nil {
		return "missing"
	}
	return fmt.Sprintf("%s/%s: %s", r.Status.Phase, reasonOf(&r.Status), r.Status.Ready().Message)
}

func reasonOf(s *v1alpha1.KickRequestStatus) string { return s.Ready().Reason }

// records returns the ledger as the API server stores it.
func (c *cluster) records() facts.Records { return must(ledger.Read(quietCtx, c, kickNamespace, "")) }

// defaultQuiet is the default of quietPeriod. The API server of the model applies no defaults.
const defaultQuiet = 5 * time.Second
