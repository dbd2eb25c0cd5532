package histories

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// A tool copies good and bad content to the Secret db of several namespaces, each with its own delay, while tenants write content of their
// own and leaders crash. Bad content stops at the canaries, content that has passed needs no new canary, and in the end all Pods are fresh.
func TestRandomHistoriesOfCopies(t *testing.T) {
	seen := map[string]bool{}
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newReplicator(t)
		actions := []action{
			a.publish, a.publish, a.publish, a.revert, a.writeLocalContent, a.editConfigMap, a.editConfigMap,
			a.wait, a.wait, a.deletePod, a.deletePod, a.pauseDeployment,
			a.kill, a.kill, a.delayWrite,
		}
		a.publish(t)()
		for range 12 {
			a.c.advance(millis(t, "pause", 90, 1300, 7000, 20000, 45000, 200000))
			for _, r := range a.c.objects.all("KickRequest") {
				seen[reasonOf(&r.(*v1alpha1.KickRequest).Status)] = true
			}
			oneOf(t, "action", actions...)(t)()
		}
		a.finish(t)
		counts.add(a.oracle)
	})
	counts.check(t)
	for _, reason := range []string{
		v1alpha1.ReasonAwaitingCanary, v1alpha1.ReasonAwaitingCopy, v1alpha1.ReasonCanaryFailed, v1alpha1.ReasonSoaking,
	} {
		if usesDefaults() && !seen[reason] {
			t.Errorf("no history had a request with the reason %s", reason)
		}
	}
}

// replicator acts as the tool that copies the Secret db, and as the tenants of its namespaces.
type replicator struct {
	*actor
	*sharedSource
	// originals holds each content that the tool was given. The last entry is the current content.
	originals []map[string]string
}

func newReplicator(t *rapid.T) *replicator {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	a := &replicator{actor: &actor{oracle: c.oracle, c: c}, sharedSource: &sharedSource{}}
	c.ttl = 1000 * time.Hour          // Only the request of a canary remembers its restarts.
	c.advance(500 * time.Microsecond) // Timestamps cannot order a start and a change that both fall on a full second.
	a.originals = append(a.originals, a.newContent("a", "b"))
	restart := v1alpha1.Restart{
		Canary: oneOf[int32](t, "canaries", 1, 1, 2), CanarySoak: drawSoak(t), SharedSources: []string{"secret/db"},
		QuietPeriod: &v1alpha1.Duration{Duration: millis(t, "quiet", 0, 5000)}, MaxQuiet: &v1alpha1.Duration{Duration: time.Minute},
		RolloutDeadline: &v1alpha1.Duration{Duration: 2 * time.Minute}, Downtime: v1alpha1.DowntimeAccept,
	}
	staging := oneOf(t, "canary namespaces", 0, 0, 1, 1, 2)
	if staging > 0 {
		restart.CanaryNamespaces = &metav1.LabelSelector{MatchLabels: map[string]string{"stage": "staging"}}
	}
	names := rapid.Permutation([]string{"team1", "team2", "team3", "team4", "team5"}).Draw(t, "names")
	for i, in := range names[:oneOf(t, "teams", 3, 3, 4, 5)] {
		a.addNamespace(t, in, i < staging || staging == 0)
	}
	c.advance(time.Hour)
	c.setClusterPolicy("copies", v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{Kinds: allKinds}, Restart: restart})
	c.oracle.canaryRuns = newCanaryRuns(restart)
	c.oracle.canaryRuns.shared = a.sharedSource
	c.startManager(drawShortLatency(t), 0)
	c.advance(time.Minute)
	return a
}

func drawSoak(t *rapid.T) *v1alpha1.Duration {
	return &v1alpha1.Duration{Duration: millis(t, "soak", 0, 15000, 15000, 150000)}
}

// addNamespace creates a namespace with its copy, up to two workloads, and perhaps a policy with a canary of its own.
func (a *replicator) addNamespace(t *rapid.T, in string, isCanaryNamespace bool) {
	labels := map[string]string{}
	a.namespaces = append(a.namespaces, in)
	if isCanaryNamespace {
		a.canaryNamespaces = append(a.canaryNamespaces, in)
		labels["stage"] = "staging"
	}
	a.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: in, Labels: labels}})
	a.c.write(copyIn(in, db), a.originals[0])
	a.c.write(copyIn(in, cfg), a.newContent("a"))
	a.c.advance(time.Minute)
	for i := range oneOf(t, "workloads", 1, 1, 2) {
		key := workloadKey{oneOf(t, "kind", allKinds...), qualified(fmt.Sprint("web", i), in)}
		spec := workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2), id: templateID{layout: oneOf(t, "shape", 0, 0, 1, 2)}}
		timing := fastTiming
		timing.startup = millis(t, "boot", 0, 1000) // Without a readiness probe a Pod is ready at once.
		w := a.c.create(key, spec, timing)
		w.parallel = true
		if oneIn(t, "label", 6) {
			w.labels[v1alpha1.CanaryLabel] = "true"
			w.store()
		}
	}
	if oneIn(t, "policy of the team", 4) {
		a.c.editPolicy(qualified("own", in), func(p *v1alpha1.KickPolicySpec) {
			p.Discovery.Kinds = allKinds
			p.Restart = v1alpha1.Restart{
				Canary: 1, RolloutDeadline: &v1alpha1.Duration{Duration: 2 * time.Minute}, Downtime: v1alpha1.DowntimeAccept,
			}
		})
	}
}

// drawContent returns new content, which may be bad. Its key b may stay as it is.
func (a *replicator) drawContent(t *rapid.T) map[string]string {
	data := maps.Clone(a.originals[len(a.originals)-1])
	maps.Copy(data, a.newContent([]string{"a", "b"}[:oneOf(t, "keys", 1, 2)]...))
	data["a"] += string(oneOf(t, "flaw", noDefect, noDefect, noDefect, crashes, staysNotReady, exits))
	return data
}

func (a *replicator) publish(t *rapid.T) func() { return a.replicate(t, a.drawContent(t)) }

// revert returns to the previous content.
func (a *replicator) revert(t *rapid.T) func() {
	return a.replicate(t, a.originals[max(0, len(a.originals)-2)])
}

// replicate gives the tool new content. The tool updates each copy after a delay, with the content that is current by then.
func (a *replicator) replicate(t *rapid.T, data map[string]string) func() {
	delays := oneOf(t, "tool", []int{0, 30, 1200, 3000}, []int{0, 2000, 20000, 100000}, []int{0, 0, 40000, 600000, 3600000})
	var after []time.Duration
	for range a.namespaces {
		after = append(after, millis(t, "delay", delays...))
	}
	return func() {
		a.originals = append(a.originals, data)
		for i, name := range a.copies() {
			a.c.after(after[i], func() { a.update(name) })
		}
	}
}

// update writes the current content to a copy. It avoids reverting a change before KICK has read it, which is a known limit even without
// canaries.
func (a *replicator) update(name sourceref.Source) {
	data := a.originals[len(a.originals)-1]
	recorded := a.c.sourceVersions[a.c.records().Get(sourceKey(name)).ResourceVersion].content
	if unread := a.c.history[name][recorded:]; len(unread) > 1 && maps.Equal(unread[0].data, data) {
		a.c.after(5*time.Second, func() { a.update(name) })
		return
	}
	a.c.write(name, data)
}

func (a *replicator) writeLocalContent(t *rapid.T) func() {
	name := oneOf(t, "copy", a.copies()...)
	data := a.drawContent(t)
	return func() { a.c.write(name, data) }
}

// editConfigMap changes a ConfigMap that is not shared.
func (a *replicator) editConfigMap(t *rapid.T) func() {
	name := a.workload(t).localSource(cfg)
	return func() { a.c.write(name, a.newContent("a")) }
}

func (a *replicator) wait(t *rapid.T) func() {
	return func() { a.c.advance(millis(t, "wait", 65000, 400000)) }
}

// pauseDeployment pauses a Deployment for some minutes.
func (a *replicator) pauseDeployment(t *rapid.T) func() {
	w := a.workload(t)
	return func() {
		w.updateSpec(func(s *workloadSpec) { s.paused = w.key.kind == v1alpha1.Deployment })
		a.c.after(4*time.Minute, func() { w.updateSpec(func(s *workloadSpec) { s.paused = false }) })
	}
}

// kill stops the manager at one of its next writes. Copies may change before the next leader starts.
func (a *replicator) kill(t *rapid.T) func() {
	return a.killAt(rapid.IntRange(1, 12).Draw(t, "writes"), millis(t, "down", 0, 3000, 17000, 200000), drawShortLatency(t))
}

// finish gives all copies the same good content, old or new. No user lets a workload proceed past a failed canary.
func (a *replicator) finish(t *rapid.T) {
	good := slices.DeleteFunc(slices.Clone(a.originals), hasDefect)
	fixed := a.newContent("a")
	fixed["b"] = a.originals[len(a.originals)-1]["b"]
	a.replicate(t, oneOf(t, "last content", good[len(good)-1], fixed, fixed, a.newContent("a", "b")))()
	a.leaveOneManager()
	for i := range 12 {
		if i >= 1 && a.unfinished() == "" {
			break
		}
		a.deleteBrokenPods()
		a.c.advance(10 * time.Minute)
	}
	a.checkConverged()
}

// deleteBrokenPods deletes the Pods that never become ready and block their controller, as a user would have to.
func (a *actor) deleteBrokenPods() {
	for _, w := range a.c.sortedWorkloads() {
		for _, p := range w.live() {
			blocksEvictions := w.isArgoRollout() && p.misconfigured()
			if p.blocksStatefulSet() || blocksEvictions {
				w.deletePod(p)
				w.resync()
			}
		}
	}
}
