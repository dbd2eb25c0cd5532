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
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// A tool rotates the key a in the copies of the Secret db. Copies lag, rotations are rolled back, and leaders crash. At random moments a
// user runs wait or scan, which gather their own facts, and revokes the old value if the command succeeds.
func TestRandomHistoriesOfRevocations(t *testing.T) {
	outcomes := map[string]int{}
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		r := newRevoker(t, outcomes)
		commands := []func(*rapid.T){r.waitForSecret, r.waitForSecret, r.waitForSecret, r.waitForWorkload, r.scan}
		for range 3 {
			r.rotate(t)
			for range 3 {
				r.c.advance(millis(t, "pause", 0, 400, 1300, 7000, 45000, 200000))
				r.disturb(t)
				oneOf(t, "command", commands...)(t)
				r.oracle.report()
			}
			r.c.advance(maxRollbackDelay)
		}
		r.converge()
		counts.add(r.oracle)
	})
	counts.check(t)
	t.Log(outcomes)
	if !usesDefaults() {
		return
	}
	for _, outcome := range []string{"revoked by time", "revoked by value", "rollback refused", "lagging copy awaited", "workload up to date", "old Pod found"} {
		if outcomes[outcome] == 0 {
			t.Errorf("no command ended with: %s", outcome)
		}
	}
}

// revoker acts as the tool that rotates the Secret, and as the user who is going to revoke its old value.
type revoker struct {
	*actor
	namespaces []string
	// since is the time of --changed-since, and old holds the value that the key a had then, by namespace.
	since time.Time
	old   map[string]string
	// value is the value that the tool is writing.
	value string
	// outcomes counts how the commands ended.
	outcomes map[string]int
}

func newRevoker(t *rapid.T, outcomes map[string]int) *revoker {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	r := &revoker{actor: &actor{oracle: c.oracle, c: c}, outcomes: outcomes}
	r.namespaces = []string{namespace, "team1", "team2"}[:oneOf(t, "namespaces", 1, 2, 3)]
	content := r.newContent("a", "b")
	for _, in := range r.namespaces {
		c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in}})
		c.write(copyIn(in, db), content)
		c.write(copyIn(in, cfg), r.newContent("a"))
		c.advance(time.Minute)
		for i := range oneOf(t, "workloads", 1, 1, 2) {
			spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2), id: templateID{layout: oneOf(t, "shape", 0, 0, 1, 2)}}
			timing := fastTiming
			timing.startup = millis(t, "boot", 0, 1000, 8000)
			timing.stop = millis(t, "stop", 700, 12000)
			c.create(workloadKey{oneOf(t, "kind", allKinds...), qualified(fmt.Sprint("web", i), in)}, spec, timing)
		}
	}
	c.advance(time.Hour + millis(t, "start", 1, 500, 990))
	c.setClusterPolicy("all", v1alpha1.ClusterKickPolicySpec{
		Discovery: &v1alpha1.Discovery{Kinds: allKinds, Granularity: oneOf(t, "granularity", "", v1alpha1.GranularityKey)},
		Restart: v1alpha1.Restart{
			QuietPeriod: &v1alpha1.Duration{Duration: millis(t, "quiet", 0, 5000)}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
			Downtime: v1alpha1.DowntimeAccept,
		},
	})
	c.startManager(drawShortLatency(t), 0)
	c.advance(time.Minute)
	return r
}

// maxRollbackDelay is the latest time after a rotation at which the tool still writes a copy.
const maxRollbackDelay = 10 * time.Minute

// rotate begins a rotation. Each copy gets the new value with its own delay, and some get their old value back.
func (r *revoker) rotate(t *rapid.T) {
	r.c.advance(2 * time.Second) // Every write within the second of --changed-since counts as later.
	r.since = r.c.now
	r.old = map[string]string{}
	value := r.newContent("a")["a"]
	r.value = value
	for _, in := range r.namespaces {
		old := r.c.content(copyIn(in, db)).data["a"]
		r.old[in] = old
		delay := millis(t, "lag", 0, 0, 1200, 20000, 240000)
		r.c.after(delay, func() { r.setKey(in, "a", value) })
		if oneIn(t, "rollback", 5) {
			r.c.after(delay+millis(t, "until the rollback", 300, 2500, 14000, 90000), func() { r.setKey(in, "a", old) })
		}
	}
}

func (r *revoker) setKey(in, key, value string) {
	data := maps.Clone(r.c.content(copyIn(in, db)).data)
	data[key] = value
	r.c.write(copyIn(in, db), data)
}

// disturb lets something else happen, or nothing.
func (r *revoker) disturb(t *rapid.T) {
	nothing := func(*rapid.T) func() { return func() {} }
	editOtherKey := func(t *rapid.T) func() {
		in := oneOf(t, "copy", r.namespaces...)
		return func() { r.setKey(in, "b", r.newContent("b")["b"]) }
	}
	annotate := func(t *rapid.T) func() {
		in := oneOf(t, "copy", r.namespaces...)
		byOwner := rapid.Bool().Draw(t, "by the owner")
		return func() { r.c.annotate(copyIn(in, db), byOwner) }
	}
	actions := []action{nothing, nothing, editOtherKey, annotate, r.crash, r.deletePod, r.scale, r.kill, r.delayWrite}
	oneOf(t, "disturbance", actions...)(t)()
}

// maxPolls is how often a wait checks before the user gives up.
const maxPolls = 25

// runWait runs a wait with --strict, while the cluster goes on between its checks. It returns what the command printed.
func (r *revoker) runWait(t *rapid.T, run func(context.Context, *session.Session, wait.Options) error) (output string, succeeded bool) {
	ctx, giveUp := context.WithCancel(quietCtx)
	defer giveUp()
	polls := 0
	sleep := func(context.Context, time.Duration) bool {
		polls++
		if polls == maxPolls {
			giveUp()
			return false
		}
		if polls%5 == 0 {
			r.disturb(t)
		}
		r.c.advance(time.Duration(polls) * time.Second)
		return true
	}
	var out strings.Builder
	err := run(ctx, r.c.pluginSession(&out), wait.Options{StartedAt: r.c.now, Strict: true, Sleep: sleep})
	if err != nil {
		out.WriteString("error: " + err.Error())
	}
	r.oracle.logf("the wait ends: %s", out.String())
	if strings.Contains(out.String(), contentMark) {
		r.oracle.fail("I7: the wait shows content of a source")
	}
	return out.String(), err == nil
}

// waitForSecret runs one of the two commands that the manual gives for a revocation. Whatever it prints, a success is followed by one.
func (r *revoker) waitForSecret(t *rapid.T) {
	form := oneOf(t, "form", "by time", "by value")
	r.oracle.logf("a user waits for secret/db %s, changed since %s", form, r.since.Format(clockFormat))
	output, succeeded := r.runWait(t, func(ctx context.Context, s *session.Session, options wait.Options) error {
		if form == "by value" {
			options.Expected = scan.Expected{"a": credential.Value(r.value)}
		} else {
			options.Since = r.since
			options.Keys = []string{"a"}
		}
		return wait.ForSource(ctx, s, scan.Query{In: connection.Namespaces{Names: r.namespaces}, Source: db}, options)
	})
	if strings.Contains(output, "not changed since") {
		r.outcomes["lagging copy awaited"]++
	}
	if strings.Contains(output, "went back to an earlier value") {
		r.outcomes["rollback refused"]++
	}
	if !succeeded {
		return
	}
	r.outcomes["revoked "+form]++
	for _, in := range r.namespaces {
		if r.c.content(copyIn(in, db)).data["a"] == r.old[in] {
			r.oracle.fail("the old value is revoked, and the copy in %s has it", in)
		}
	}
	for _, w := range r.c.sortedWorkloads() {
		for _, comp := range r.c.compare(w.pods, r.c.actualView(w)) {
			keys := comp.r.use.keys()
			readsKey := keys == nil || slices.Contains(keys, "a")
			if comp.source == w.localSource(db) && readsKey && comp.r.data["a"] == r.old[w.key.namespace()] {
				r.oracle.fail("the old value is revoked, and %s", comp)
			}
		}
	}
}

// waitForWorkload checks that a wait for a workload succeeds only when its containers have every change from before the command.
func (r *revoker) waitForWorkload(t *rapid.T) {
	w := r.workload(t)
	targets := r.c.targets(r.c.actualView(w))
	r.oracle.logf("a user waits for %s", w.key)
	_, succeeded := r.runWait(t, func(ctx context.Context, s *session.Session, options wait.Options) error {
		return wait.ForWorkloads(ctx, s, []workloads.Key{w.key.queueKey()}, connection.SingleNamespace(w.key.namespace()), options)
	})
	if !succeeded {
		return
	}
	r.outcomes["workload up to date"]++
	for _, p := range w.pods {
		for _, k := range p.containers {
			for _, comp := range compareContainer(p, k, targets) {
				hasIt := func(later change) bool { return !comp.differs(comp.r.data, later.data) }
				if !slices.ContainsFunc(r.c.history[comp.source][comp.version:], hasIt) && r.oracle.missed(comp) {
					r.oracle.fail("the wait for %s succeeds, and %s", w.key, comp)
				}
			}
		}
	}
}

// scan checks that no Pod that a scan shows as up to date lacks the last change.
func (r *revoker) scan(*rapid.T) {
	query := scan.Query{In: connection.Namespaces{Names: r.namespaces}, Source: db}
	upToDate := map[string]bool{}
	for _, source := range must(scan.Run(quietCtx, r.c.pluginSession(nil).Cluster, query)).Sources {
		for _, consumer := range source.Consumers {
			for _, pod := range consumer.Pods {
				upToDate[pod.Name] = pod.State == scan.UpToDate
				if pod.State == scan.Old {
					r.outcomes["old Pod found"]++
				}
			}
		}
	}
	for _, w := range r.c.sortedWorkloads() {
		for _, comp := range r.c.compare(w.pods, r.c.actualView(w)) {
			if comp.source == w.localSource(db) && upToDate[comp.p.name] && r.oracle.missed(comp) {
				r.oracle.fail("a scan shows the Pod as up to date, and %s", comp)
			}
		}
	}
}
