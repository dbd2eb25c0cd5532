package histories

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// stuckTenant is the namespace whose new Pods are never scheduled.
const stuckTenant = "tenant"

// deliveryBesideTenant is how long the other namespaces may take for all their restarts, one at a time in the reserve.
const deliveryBesideTenant = 90 * time.Second

// One namespace has more stuck rollouts than the cluster's concurrency limit allows, and a rolloutDeadline of a day. The restarts of the
// other namespaces finish all the same.
func TestRandomHistoriesWithAStuckTenant(t *testing.T) {
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newSharedCluster(t)
		actions := []action{a.rotateTenant, a.rotateTeam, a.rotateTeam, a.rotateTeam, a.kill}
		a.rotateTenant(t)()
		for range 10 {
			a.c.advance(millis(t, "pause", 90, 1300, 7000, 20000, 100000, 400000))
			a.checkTeamsAreFresh()
			oneOf(t, "action", actions...)(t)()
		}
		a.c.advance(5 * time.Minute)
		a.checkTeamsAreFresh()
		a.oracle.report()
		counts.add(a.oracle)
	})
	counts.check(t)
}

// sharedCluster acts as the stuck tenant and as the other teams.
type sharedCluster struct {
	*actor
	teams []string
	// rotatedAt is when a team last changed its Secret.
	rotatedAt time.Time
}

func newSharedCluster(t *rapid.T) *sharedCluster {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	a := &sharedCluster{actor: &actor{oracle: c.oracle, c: c}, teams: []string{"team1", "team2"}}
	c.restartLimit = oneOf(t, "limit", 5, 6, 10)
	c.advance(500 * time.Microsecond) // Timestamps cannot order a start and a change that both fall on a full second.
	stuck := a.addNamespace(t, stuckTenant, c.restartLimit)
	for _, team := range a.teams {
		a.addNamespace(t, team, oneOf(t, "workloads", 1, 2))
	}
	c.advance(time.Hour)
	for _, w := range stuck {
		w.timing.schedule = 1000 * time.Hour
	}
	c.startManager(drawShortLatency(t), 0)
	c.advance(time.Minute)
	return a
}

func (a *sharedCluster) addNamespace(t *rapid.T, in string, workloads int) (added []*workload) {
	a.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in}})
	a.c.write(copyIn(in, db), a.newContent("a", "b"))
	a.c.advance(time.Minute)
	for i := range workloads {
		key := workloadKey{oneOf(t, "kind", builtinKinds...), qualified(fmt.Sprint("web", i), in)}
		added = append(added, a.c.create(key, workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2)}, fastTiming))
	}
	a.c.editPolicy(qualified("all", in), func(p *v1alpha1.KickPolicySpec) {
		p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 24 * time.Hour}
	})
	return added
}

func (a *sharedCluster) rotateTenant(*rapid.T) func() {
	return func() { a.c.write(copyIn(stuckTenant, db), a.newContent("a", "b")) }
}

func (a *sharedCluster) rotateTeam(t *rapid.T) func() {
	team := oneOf(t, "team", a.teams...)
	return func() {
		a.c.write(copyIn(team, db), a.newContent("a", "b"))
		a.rotatedAt = a.c.now
	}
}

// kill stops the manager at one of its next writes. Its successor has to find out again which rollouts are stuck.
func (a *sharedCluster) kill(t *rapid.T) func() {
	return a.killAt(rapid.IntRange(1, 5).Draw(t, "writes"), millis(t, "down", 0, 3000, 17000), drawShortLatency(t))
}

// checkTeamsAreFresh checks the workloads outside the stuck tenant, once KICK has had the time for their restarts.
func (a *sharedCluster) checkTeamsAreFresh() {
	if len(a.c.managers) == 0 || a.c.now.Sub(latest(a.rotatedAt, a.c.managers[0].startedAt)) < deliveryBesideTenant {
		return
	}
	for _, w := range a.c.sortedWorkloads() {
		if stale := w.staleReads(); w.key.namespace() != stuckTenant && len(stale) > 0 && a.oracle.missed(stale[0]) {
			a.oracle.fail("I10: the stuck tenant delays %s: %s; its request is %s", w.key, stale[0], a.c.describeRequest(w))
		}
	}
}
