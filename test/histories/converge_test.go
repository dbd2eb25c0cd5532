package histories

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// converge ends a history. The oracle checks the cluster as the history left it, and again after everything that blocks restarts is
// removed.
func (a *actor) converge() {
	c := a.c
	a.leaveOneManager()
	c.advance(time.Hour) // removeBlockers would trigger a reconcile, and so hide a missing requeue.
	a.oracle.audit()
	a.oracle.report()
	a.removeBlockers()
	repaired := c.now
	for i := range 24 {
		if i >= 2 && a.unfinished() == "" {
			break
		}
		c.advance(30 * time.Minute)
		a.proceed()
		a.endReleases()
		a.endApparentLoops()
		a.deleteOldPods(repaired.Add(3 * time.Minute)) // A change's timestamp may be as late as its watch event.
	}
	a.checkConverged()
}

// endApparentLoops follows the advice of a request that shows RestartLoop.
func (a *actor) endApparentLoops() {
	for _, w := range a.c.sortedWorkloads() {
		if w.stoppedByApparentLoop() {
			w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(a.c.now), RequestedBy: "alice"})
		}
	}
}

// checkConverged checks that all requests have finished, all Pods are fresh, and KICK is idle.
func (a *actor) checkConverged() {
	c := a.c
	if open := a.unfinished(); open != "" {
		a.oracle.fail("I2: still open after hours: %s", open)
	}
	for _, w := range c.sortedWorkloads() {
		if need := a.oracle.neededRestart(w, c.actualView(w), a.oracle.missed); need.description != "" {
			a.oracle.fail("I2: %s has converged, and %s", w.key, need.description)
		}
	}
	a.oracle.report()
	if n := a.writesAtRest(c.managers[0]); n > 0 {
		a.oracle.fail("%d writes, and nothing has happened", n)
	}
	a.oracle.report()
}

// leaveOneManager leaves one healthy manager.
func (a *actor) leaveOneManager() {
	c := a.c
	for len(c.managers) > 1 {
		c.managers[1].stop()
	}
	c.advance(time.Hour) // Killed managers are replaced.
	for len(c.managers) > 1 {
		c.managers[1].stop()
	}
	if len(c.managers) == 0 { // The last manager was killed at a write during that hour.
		c.startManager(0, 0)
	}
	c.managers[0].beforeWrite = nil
}

// removeBlockers removes everything that blocks restarts permanently. It writes no other object.
func (a *actor) removeBlockers() {
	c := a.c
	c.setDenyRestarts(false)
	c.unblockClusterPolicies()
	for _, object := range c.objects.all("KickPolicy") {
		spec := object.(*v1alpha1.KickPolicy).Spec
		closed := slices.Contains(spec.Schedule.Windows, invalidWindow)
		refuses := spec.Restart.Downtime != v1alpha1.DowntimeAccept
		if closed || refuses || spec.Suspend || spec.DryRun {
			spec.Restart.Downtime = v1alpha1.DowntimeAccept
			spec.Suspend = false
			spec.DryRun = false
			if closed {
				spec.Schedule.Windows = nil
			}
			c.editPolicy(object.GetName(), func(p *v1alpha1.KickPolicySpec) { *p = spec })
		}
	}
	for _, name := range allSources {
		data := a.newContent("a", "b")
		if current := c.content(name).data; !hasDefect(current) {
			maps.Copy(data, current)
		}
		c.write(name, data)
	}
	for _, w := range c.sortedWorkloads() {
		w.timing.stuck = false
		if c.owners[w.key] != inSync {
			c.setFluxState(w.key, inSync)
		}
		w.updateSpec(func(s *workloadSpec) {
			s.paused = false
			s.partition = 0
		})
	}
}

// unfinished names the requests and rollouts that have not ended.
func (a *actor) unfinished() string {
	var open []string
	for _, w := range a.c.sortedWorkloads() {
		if r := a.c.objects.request(w.key); r != nil && !r.Status.Phase.Terminal() {
			open = append(open, fmt.Sprintf("%s %s/%s", r.Name, r.Status.Phase, reasonOf(&r.Status)))
		}
		if !w.completed {
			open = append(open, w.key.String())
		}
	}
	return strings.Join(open, ", ")
}

// deleteOldPods deletes the old Pods of workloads with the strategy OnDelete: the Pods of an older template, and the Pods from before the
// given time while a request is open.
func (a *actor) deleteOldPods(lastChange time.Time) {
	for _, w := range a.c.sortedWorkloads() {
		r := a.c.objects.request(w.key)
		for _, p := range w.live() {
			awaited := r != nil && !r.Status.Phase.Terminal() && p.created.Before(lastChange)
			old := p.revision.id != w.spec.id || awaited
			if w.spec.onDelete && old {
				w.deletePod(p)
			}
		}
	}
}

// writesAtRest counts KICK's writes while nothing happens, and it reconciles everything repeatedly.
func (a *actor) writesAtRest(leader *manager) int {
	reconcileAll := func(then time.Duration) {
		for _, name := range slices.SortedFunc(maps.Keys(a.c.history), byName) {
			leader.changes.Add(sourceKey(name))
		}
		for key := range a.c.workloads {
			leader.restarts.Add(key.queueKey())
		}
		a.c.advance(then)
	}
	reconcileAll(9 * time.Hour) // Every request that expires is gone by then.
	before := a.oracle.writes
	for range 5 {
		reconcileAll(time.Minute)
	}
	return a.oracle.writes - before
}
