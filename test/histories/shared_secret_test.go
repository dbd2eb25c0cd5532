package histories

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// Workloads share a Secret that is rotated and emptied, while Pods fail and leaders crash. No restart follows a canary that has not
// completed its soak, no restart violates the PodDisruptionBudget, and in the end all Pods are fresh.
func TestRandomHistoriesOfWorkloadsThatRestartTogether(t *testing.T) {
	seen := map[string]bool{}
	counts := newLimitCounts()
	rapid.Check(t, func(t *rapid.T) {
		a := newActorWithSharedSecret(t)
		actions := []action{
			a.rotate, a.rotate, a.emptyTemporarily, a.wait, a.wait, a.wait, a.changeTiming, a.breakReadiness, a.deletePod, a.crash, a.kill,
			a.stopFailedTemporarily,
		}
		for range 24 {
			oneOf(t, "action", actions...)(t)()
			a.c.advance(millis(t, "pause", 0, 90, 1300, 7000, 45000))
			a.oracle.report()
			for _, r := range a.c.objects.all("KickRequest") {
				seen[reasonOf(&r.(*v1alpha1.KickRequest).Status)] = true
			}
		}
		a.converge()
		counts.add(a.oracle)
	})
	counts.check(t)
	for _, reason := range []string{
		v1alpha1.ReasonAwaitingCanary, v1alpha1.ReasonCanaryFailed, v1alpha1.ReasonDisruptionBudget, v1alpha1.ReasonMissingSource,
		v1alpha1.ReasonSoaking,
	} {
		if usesDefaults() && !seen[reason] {
			t.Errorf("no history had a request with the reason %s", reason)
		}
	}
}

// newActorWithSharedSecret creates three consumers of the Secret db, with a canary, under one PodDisruptionBudget, or both.
func newActorWithSharedSecret(t *rapid.T) *actor {
	c := newCluster(t, rapid.Uint64().Draw(t, "order of work"))
	a := &actor{oracle: c.oracle, c: c}
	c.advance(500 * time.Microsecond) // Timestamps cannot order a start and a change that both fall on a full second.
	for _, name := range allSources {
		c.write(name, a.newContent("a", "b"))
	}
	c.advance(time.Minute)
	for i := range 3 {
		key := workloadKey{oneOf(t, "kind", builtinKinds...), fmt.Sprintf("web%d", i)}
		timing := fastTiming
		timing.startup = millis(t, "boot", 0, 1000) // Without a readiness probe a Pod is ready at once.
		c.create(key, workloadSpec{replicas: oneOf[int32](t, "replicas", 1, 2, 3)}, timing)
	}
	c.advance(time.Hour)
	rules := oneOf(t, "rules", "canary", "budget", "both")
	c.editPolicy("all", func(p *v1alpha1.KickPolicySpec) {
		c.hasPDB = rules != "canary"
		if rules != "budget" {
			p.Restart.Canary = 1
			p.Restart.CanarySoak = drawSoak(t)
			c.oracle.canaries = map[int64]*workload{}
			c.oracle.canaryRuns = newCanaryRuns(p.Restart)
		}
	})
	c.startManager(drawLatency(t), 0)
	c.advance(time.Second) // A first read cannot tell when a Secret was emptied.
	return a
}

// rotate writes new content. Containers may exit with that content some seconds after their start.
func (a *actor) rotate(t *rapid.T) func() {
	data := a.newContent("a", "b")
	data["a"] += string(oneOf(t, "flaw", noDefect, noDefect, noDefect, exits))
	return func() { a.c.write(db, data) }
}

// emptyTemporarily removes all keys of the Secret, and restores them later. A Pod may start in between.
func (a *actor) emptyTemporarily(t *rapid.T) func() {
	meanwhile := oneOf(t, "meanwhile", a.deletePod, a.wait)(t)
	return func() {
		content := a.c.sources[db].data
		a.c.write(db, map[string]string{})
		a.c.after(4*time.Minute, func() { a.c.write(db, content) })
		a.c.advance(2 * time.Minute)
		meanwhile()
	}
}

// stopFailedTemporarily scales the workloads whose restart has failed to zero, and back.
func (a *actor) stopFailedTemporarily(t *rapid.T) func() {
	pause := millis(t, "stopped", 1300, 45000, 200000)
	return func() {
		for _, w := range a.c.sortedWorkloads() {
			if r := a.c.objects.request(w.key); r == nil || r.Status.Phase != v1alpha1.PhaseFailed {
				continue
			}
			replicas := w.spec.replicas
			w.updateSpec(func(s *workloadSpec) { s.replicas = 0 })
			a.c.advance(pause)
			w.updateSpec(func(s *workloadSpec) { s.replicas = replicas })
		}
	}
}

// breakReadiness keeps the new Pods of a workload from becoming ready.
func (a *actor) breakReadiness(t *rapid.T) func() {
	w := a.workload(t)
	return func() { w.timing.stuck = true }
}

// In serves the PodDisruptionBudget of the model, if there is one. The budget selects all Pods and lets one be unavailable.
func (c *cluster) In(context.Context, string) ([]disruption.Budget, error) {
	if !c.hasPDB {
		return nil, nil
	}
	expected, ready := c.countPods()
	return []disruption.Budget{{Name: "all", Selector: labels.Everything(), Expected: expected, Healthy: ready, Desired: expected - 1}}, nil
}

func (c *cluster) countPods() (expected, ready int) {
	for _, w := range c.workloads {
		expected += int(w.spec.replicas)
		for _, p := range w.live() {
			if p.ready {
				ready++
			}
		}
	}
	return expected, ready
}

// checkPDB checks a restart against the PodDisruptionBudget. A workload that serves nothing, or is stuck halfway, has nothing more to lose.
// A Deployment of the model surges, and a DaemonSet with a Pod down waits for that Pod, so neither removes a ready Pod.
func (o *oracle) checkPDB(d *decision) {
	w := d.w
	if !o.c.hasPDB {
		return
	}
	halfway := w.status.updated > 0 && w.status.updated < max(w.status.replicas, w.spec.replicas)
	own := int32(countReady(w.live()))
	surges := w.key.kind == v1alpha1.Deployment && own <= w.spec.replicas
	waitsForPod := w.key.kind == v1alpha1.DaemonSet && own < w.spec.replicas
	keepsReadyPods := surges || waitsForPod
	if expected, ready := o.c.countPods(); ready < expected && w.status.ready > 0 && !halfway && !keepsReadyPods {
		o.fail("%s is restarted with %d of %d Pods of its budget ready", w.key, ready, expected)
	}
	if d.duringOwnRollout() && rollingOut(&d.Request.Status) {
		return // Another rollout can run beside this one only if one of them has failed and continued. That must not block a fix.
	}
	for key := range o.c.workloads {
		if r := o.c.objects.request(key); key != w.key && r != nil && requeststatus.Restarting(&r.Status) {
			o.fail("%s is restarted while %s restarts under the same budget", w.key, key)
		}
	}
}

// checkCanaryFirst checks that the first workload to be restarted with a change of db has succeeded before any other workload is restarted
// with that change.
func (o *oracle) checkCanaryFirst(w *workload) {
	if o.canaries == nil || len(o.c.sources[db].data) == 0 { // After a lost ledger, an emptied Secret has its previous timestamp.
		return
	}
	changeOf := func(r *v1alpha1.KickRequest) int64 { return r.Status.CurrentRollout.Covers[0].ChangedAt.UnixMicro() }
	change := changeOf(o.c.objects.request(w.key))
	succeededSince := func(r *v1alpha1.KickRequest) bool {
		inHistory := slices.ContainsFunc(r.Status.History, func(past v1alpha1.RestartRecord) bool {
			return past.Result == v1alpha1.ReasonSucceeded && len(past.Sources) > 0 && past.Sources[0].ChangedAt.UnixMicro() >= change
		})
		current := r.Status.Phase == v1alpha1.PhaseSucceeded && changeOf(r) >= change
		return inHistory || current
	}
	for key := range o.c.workloads {
		// The Pods of an earlier restart may have started with this change, and after a lost ledger a change has an earlier timestamp.
		if r := o.c.objects.request(key); r != nil && succeededSince(r) {
			return
		}
	}
	first := o.canaries[change]
	if first == nil || first == w {
		o.canaries[change] = w
	} else if r := o.c.objects.request(first.key); r != nil && readyOf(&r.Status).Status != "True" {
		o.fail("%s is restarted while its canary %s is %s", w.key, first.key, r.Status.Phase)
	}
}

// proceed lets all workloads proceed that wait for a failed canary. A canary without replicas stays failed although its request has ended.
func (a *actor) proceed() {
	for _, object := range a.c.objects.all("KickRequest") {
		r := object.(*v1alpha1.KickRequest).DeepCopy()
		w := a.c.workloads[workloadKey{r.Spec.TargetRef.Kind, r.Spec.TargetRef.Name}]
		hasFailed := slices.ContainsFunc(r.Status.History, func(record v1alpha1.RestartRecord) bool { return requeststatus.HasFailed(&record) })
		stopped := hasFailed && r.Status.CurrentRollout != nil && w != nil && w.spec.replicas == 0
		failed := stopped || r.Status.Phase == v1alpha1.PhaseFailed
		if a.oracle.canaries == nil && failed {
			r.Generation++
			r.Spec.Proceed = &v1alpha1.Proceed{Stamp: r.Status.CurrentRollout.ID(), RequestedBy: "alice", Override: true, ClusterOverride: true}
			a.c.noteEvent(0)
			a.c.put(r)
		}
	}
}

func TestRevertRestartsOnlyPodsThatStartedInBetween(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		content := s.c.sources[db].data
		gap := func(meanwhile func()) {
			s.c.advance(time.Minute)
			s.c.write(db, map[string]string{})
			s.c.advance(time.Minute)
			s.expectPhase(v1alpha1.PhaseWaitingForGate)
			meanwhile()
			s.c.advance(time.Minute)
			s.c.write(db, content)
			s.c.advance(time.Minute)
		}
		for range 6 {
			gap(func() {})
		}
		s.expectRestarts(0)
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
		gap(func() { s.w.deletePod(s.w.live()[0]); s.w.resync() })
		s.expectRestarts(1)
		s.expectFresh()
	})
}
