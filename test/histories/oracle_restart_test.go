package histories

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// checkRestartDecision checks a restart when it is decided. A manager may decide from an outdated cache, so a violation is only recorded
// here, and checkStamp reports it.
func (o *oracle) checkRestartDecision(d *decision) {
	o.checkGate(d)
	o.checkNotBeforeRelease(d)
	o.checkEviction(d)
	o.checkClusterPolicies(d)
	o.checkConcurrency(d)
	o.checkRolloutNotInterrupted(d)
	o.checkCauses(d)
	o.checkCanaries(d)
	if !d.isManual() {
		o.checkDelays(d)
	}
	o.checkRestartNeeded(d)
	if d.w.lastRestart.removed() && d.spec.id.stamp != d.w.lastRestart.stamp {
		d.w.lastRestart.superseded = true
	}
	for name, at := range d.Facts.Changes {
		if last := &d.w.lastRestart; at.After(last.changeTimes[name]) {
			last.superseded = true
		}
	}
}

// violate records a violation, unless the decision already has one.
func (d *decision) violate(format string, args ...any) {
	if d.violation == "" {
		d.violation = fmt.Sprintf(format, args...)
	}
}

// isManual reports whether a manual restart is pending. Removing the restartedAt annotation that carried out a manual restart makes it
// pending again.
func (d *decision) isManual() bool {
	last := d.w.lastRestart
	manual := d.Facts.Manual
	if manual == nil {
		return false
	}
	return !equality.Semantic.DeepEqual(manual, last.manual) || last.removed() || last.request != d.Request.UID
}

// checkStamp checks a restart when the API server accepts its restartedAt annotation.
func (o *oracle) checkStamp(m *manager, w *workload, value string) {
	o.restarts++
	o.logf("%s restarts %s with restartedAt %s", m, w.key, value)
	d := m.decisions[w.key]
	switch {
	case d.Step.Stamp != value || !o.storedStamps[value]:
		o.fail("%s gets a restartedAt value that was not decided and stored first", w.key)
	case d.Workload.UID() != w.uid || d.spec.id != w.spec.id:
		o.fail("I6: %s is restarted, and another template was checked", w.key)
	case w.spec.paused:
		o.fail("I5: %s is restarted while it is paused", w.key)
	case w.spec.id.stamp == value:
		o.fail("%s gets the restartedAt value that it already has", w.key)
	case d.violation != "":
		o.fail("%s", d.violation)
	default:
		o.checkNoRepeat(d)
	}
	if d.limit != "" {
		o.noteLimit(d.limit, w, o.c.now)
	}
	w.noteRestart(d)
}

// checkGate checks I5: every check of the gate allows the restart, as far as the manager knows.
func (o *oracle) checkGate(d *decision) {
	switch {
	case !d.policies.resumedFor(d.openManual()).active():
		d.violate("I5: %s is restarted, and no active policy selects it", d.w.key)
	case !d.policies.open(d.Now) && !(d.isManual() && d.Facts.Manual.Override):
		d.violate("I5: %s is restarted outside its windows", d.w.key)
	case !d.policies.reconciled(o.c.owners[d.w.key]) && !(d.isManual() && d.Facts.Manual.Override):
		d.violate("I5: %s is restarted, and its owner is %+v", d.w.key, o.c.owners[d.w.key])
	}
	for _, u := range d.uses {
		if d.objects[sourceAddress(u.source)] == nil && u.required() && !o.c.forbidden(u.source) {
			d.violate("I5: %s is restarted, and new Pods would not start without %s", d.w.key, u.source)
		}
	}
}

// checkConcurrency checks I5 for maxConcurrent. A manager need not count restarts that a second leader started concurrently.
func (o *oracle) checkConcurrency(d *decision) {
	for _, p := range d.policies.resumedFor(d.openManual()) {
		others := 0
		for _, w := range o.c.workloads {
			if w != d.w && d.m.countsAgainst(w, p) {
				others++
			}
		}
		last := d.m.decisions[d.w.key]
		hasSlot := usesSlot(&d.Request.Status)
		if last != nil {
			hasSlot = hasSlot || last.Step.Stamp != "" || usesSlot(&last.Step.Status)
		}
		if limit := p.Spec.Restart.MaxConcurrent; limit != nil && others >= int(*limit) && !hasSlot {
			d.violate("I5: %s is restarted, and %d are restarting under policy %s", d.w.key, others, p.Name)
		}
	}
}

// countsAgainst reports whether a workload is restarting under a policy, and the manager knows it.
func (m *manager) countsAgainst(w *workload, p *v1alpha1.KickPolicy) bool {
	r := m.c.objects.request(w.key)
	last := m.decisions[w.key]
	storedByOtherLeader := w.requestWriter != m && !w.requestWrittenAt.Before(m.startedAt)
	switch {
	case r == nil || r.Spec.TargetRef.UID != w.uid || !usesSlot(&r.Status):
		return false
	case w.lastRestart.by != m && w.lastRestart.decidedAt.Add(tolerance).After(m.startedAt):
		return false
	case last != nil && storedByOtherLeader && last.Request.ResourceVersion != r.ResourceVersion:
		return false // The other leader may have made the manager's last write fail.
	case last == nil:
		return m.startedAt.Equal(m.c.now) && r.Status.CurrentRollout.StartedAt.Add(tolerance).Before(m.startedAt) &&
			policiesFor(m.cache, w.key, w.labels).has(p)
	default:
		return last.Request.UID == r.UID && usesSlot(&last.Step.Status) && last.policies.has(p)
	}
}

func usesSlot(s *v1alpha1.KickRequestStatus) bool {
	stamping := s.Phase == v1alpha1.PhaseExecuting && reasonOf(s) == v1alpha1.ReasonStamping
	hasDeadline := rollingOut(s) && !s.CurrentRollout.BlockedOnDelete
	return stamping || hasDeadline
}

func rollingOut(s *v1alpha1.KickRequestStatus) bool {
	reasons := []string{v1alpha1.ReasonRollingOut, v1alpha1.ReasonSoaking, v1alpha1.ReasonPodsCrashing, v1alpha1.ReasonRolloutBlocked}
	return s.Phase == v1alpha1.PhaseExecuting && slices.Contains(reasons, reasonOf(s))
}

// mayFix reports whether a Pod of the current template has crashed or has been starting for a minute, and may lack a change.
func (o *oracle) mayFix(d *decision) bool {
	return slices.ContainsFunc(d.w.recentlyLive(), func(p *pod) bool {
		troubled := func(k *container) bool {
			slow := !k.started.IsZero() && o.c.now.Sub(k.started) > time.Minute-2*tolerance
			return k.restarts > 0 || slow
		}
		lacks := slices.ContainsFunc(o.c.targets(d.view), func(t target) bool { return o.mayLookOlder(t)(p) })
		return d.w.isNew(p) && !p.ready && lacks && slices.ContainsFunc(p.containers, troubled)
	})
}

// isNew reports whether a Pod belongs to the current rollout. Any Pod of an Argo Rollout may belong to it.
func (w *workload) isNew(p *pod) bool {
	return p.revision.id == w.spec.id || w.key.kind == v1alpha1.ArgoRollout
}

// anyNewStarted reports whether a Pod of the current rollout reports a started container, and so has read its sources.
func (w *workload) anyNewStarted() bool {
	return slices.ContainsFunc(w.live(), func(p *pod) bool {
		return w.isNew(p) && slices.ContainsFunc(p.published, func(shown containerState) bool { return !shown.started.IsZero() })
	})
}

// checkRolloutNotInterrupted checks that no restart interrupts a rollout that has made progress within the deadline.
func (o *oracle) checkRolloutNotInterrupted(d *decision) {
	w := d.w
	revision := d.w.revisionOf(d.w.spec.id)
	// The status of a StatefulSet does not count a terminating Pod as updated, even if it has the current template.
	noOldPods := w.status.updated == w.status.replicas || !slices.ContainsFunc(w.pods, (*pod).outdated)
	shrinks := noOldPods && w.status.replicas > w.spec.replicas // Only surplus Pods are left.
	// Progress shows only when the workload controller writes the status. A clock may be late then, and ahead now.
	recent := o.c.now.Add(2*tolerance + w.timing.controller - d.policies.deadline())
	rollback := !w.isArgoRollout() && revision != nil && !revision.createdAt.After(w.templateChangedAt)
	// KICK counts old Pods while a request is open, and for its own restart only after half a minute.
	watched := w.openedAt.Add(tolerance).Before(w.oldPodRemovedAt) && w.oldPodRemovedAt.Sub(w.lastRestart.decidedAt) > 30*time.Second+tolerance
	oldPodsAdded := w.progress().Remaining > w.bestProgress.Remaining // A StatefulSet replaces a lost Pod by one of the old template.
	// The status may still count a Pod as not ready.
	unhealthy := countReady(w.live()) < len(w.live()) || w.status.ready < w.status.updated
	switch {
	case w.completed || shrinks || w.deadlineExceeded():
	case w.completeBySurplus():
	case w.isArgoRollout() && w.progress().Remaining == 0 && !w.argo.phase.inProgress(): // Its ReplicaSets are only being scaled.
	case unhealthy && w.progress().Remaining == 0: // No rollout is going to fix these Pods.
	case d.isManual() && d.templateOlder() && slices.ContainsFunc(w.recentlyLive(), createdBy(d.Facts.Manual.RequestedAt.Time)):
		// Only waiting would distinguish a Pod that hangs from a Pod that is starting.
	case o.mayFix(d):
	case w.terminatingAfter(recent):
		d.violate("%s is restarted while an old Pod is terminating", w.key)
	case w.progressedAt.After(recent) && rollback:
		d.limit = limitDuringRollback
	case w.progressedAt.After(recent) && d.progressUnseen():
		d.limit = limitUnseenProgress
	case w.progressedAt.After(recent), w.oldPodRemovedAt.After(recent) && watched && !oldPodsAdded:
		d.violate("%s is restarted %s after the last new Pod and %s after the last old Pod",
			w.key, o.c.now.Sub(w.progressedAt), o.c.now.Sub(w.oldPodRemovedAt))
	case w.terminatingAt.After(recent):
		d.limit = limitMissedTermination
	}
}

// completeBySurplus reports whether kubectl rollout status takes the rollout of a recreated StatefulSet for complete. Its status names no
// earlier revision, and counts the surplus Pods of a scale-down as updated.
func (w *workload) completeBySurplus() bool {
	enough := min(w.status.updated, w.status.ready) >= w.spec.replicas
	return w.key.kind == v1alpha1.StatefulSet && w.hasAdoptedPods() && w.status.replicas > w.spec.replicas && enough
}

// clockDifference is how far in the future the time of the last restart may be and still count for the minimum interval.
const clockDifference = time.Minute

// checkDelays checks the quiet period and the minimum interval.
func (o *oracle) checkDelays(d *decision) {
	open := requeststatus.Uncovered(&d.Request.Status, d.Facts.Changes)
	policyChangedAt := timeutil.Latest(o.c.policyChangedAt, d.w.scopeChangedAt, d.m.lastEventAt["KickPolicy"], d.m.lastEventAt["ClusterKickPolicy"])
	// A decided restart has waited for the delays of the policies that applied then.
	decidedUnderOtherPolicies := false
	if record := d.Request.Status.CurrentRollout; record != nil {
		previous := d.m.decisions[d.w.key]
		selectedByOthers := previous != nil && len(previous.policies) != len(d.policies) // The watch may show a label late.
		stored := d.w.decidedRestart                                                     // A previous leader may have had an outdated policy in its cache.
		storedUnderOthers := stored != nil && stored.Step.Stamp == record.Stamp && !stored.policies.sameVersions(d.policies)
		decidedUnderOtherPolicies = selectedByOthers || storedUnderOthers || !policyChangedAt.Before(record.StartedAt.Add(-tolerance))
	}
	if decidedUnderOtherPolicies && len(open) == 0 {
		return
	}
	still := d.w.spec.id.stamp == d.w.lastRestart.stamp && d.w.lastRestart.by == d.m
	interval := d.policies.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.MinInterval })
	last := d.w.lastRestart.decidedAt
	if d.w.lastRestart.request != d.Request.UID {
		last, _ = time.Parse(time.RFC3339Nano, d.w.lastRestart.stamp) // Only the annotation remains if the request was deleted.
	}
	ahead := last.Sub(d.Now)
	repeated := d.Step.Status.CurrentRollout.Attempts > 0 // The annotation was removed, even if it is back by now.
	// With OnDelete, the annotation by itself replaces no Pod.
	intervalApplies := still && !d.w.spec.onDelete && !repeated
	tooSoon := interval > 0 && ahead > tolerance-interval && ahead <= clockDifference
	if intervalApplies && tooSoon {
		d.violate("I5: %s is restarted at %s after %s", d.w.key, d.Now, last)
	}
	// A successor whose clock is a little behind carries out the decision of the previous leader.
	decidedAt := d.Now
	if at, err := time.Parse(time.RFC3339Nano, d.Step.Stamp); err == nil && at.After(decidedAt) {
		decidedAt = at
	}
	quiet := d.policies.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.QuietPeriod })
	most := d.policies.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.MaxQuiet })
	opened := d.Step.Status.OpenSince()
	for name, at := range d.Facts.Changes {
		needsNoRestart := !at.After(d.w.lastFreshCheck[name]) && open[name].IsZero()
		decidedBefore := decidedUnderOtherPolicies && open[name].IsZero()
		covered := !at.After(d.w.lastRestart.changeTimes[name]) || needsNoRestart || decidedBefore
		decidedAt := decidedAt
		// The same applies if the ledger was lost with the leader, and the successor decides again.
		if record := d.Request.Status.CurrentRollout; record != nil && open[name].IsZero() && record.StartedAt.After(decidedAt) {
			decidedAt = record.StartedAt.Time
		}
		trusted := d.Facts.Policy.TrustsExistingPods() && d.Facts.FirstReadChanges[name].Equal(at) && d.adoption != nil
		if quiet > 0 && !covered && !trusted && decidedAt.Before(at.Add(min(quiet, most))) && decidedAt.Before(opened.Add(most)) {
			d.violate("I5: %s is restarted %s after a change of %s", d.w.key, decidedAt.Sub(at), name)
		}
	}
}

// checkNoRepeat checks I6: while the restartedAt annotation and its request remain, only a later change causes another restart.
func (o *oracle) checkNoRepeat(d *decision) {
	last := d.w.lastRestart
	if d.isManual() || last.stamp == "" || last.stamp != d.w.spec.id.stamp || last.request != d.Request.UID {
		return
	}
	if !last.superseded {
		o.fail("I6: %s is restarted again for changes that its restart at %s covers", d.w.key, last.stamp)
	}
}

// checkCauses checks that every named cause has changed since the last restart.
func (o *oracle) checkCauses(d *decision) {
	last := d.w.lastRestart
	known := d.w.lastRestart.request == d.Request.UID && d.w.lastRestart.stamp == d.w.spec.id.stamp
	if len(d.Step.Status.Causes) == 0 {
		d.violate("%s is restarted, and no cause is named", d.w.key)
	}
	lacked := map[sourceref.Source]bool{} // by Pods that a partition or their strategy has kept
	for _, t := range o.c.targets(d.view) {
		lacked[t.source] = slices.ContainsFunc(d.w.recentlyLive(), o.mayLookOlder(t))
	}
	for _, cause := range d.Step.Status.Causes {
		name := sourceref.Source{Kind: cause.Kind, Name: cause.Name}
		carriedOut := !d.isManual() && !cause.ChangedAt.After(last.decidedAt)
		switch {
		case cause.Kind == v1alpha1.Manual && carriedOut && !slices.ContainsFunc(d.w.recentlyLive(), createdBy(cause.ChangedAt.Time)):
			d.violate("%s is said to be restarted for %s, whose manual restart was already carried out", d.w.key, cause.Name)
		case cause.Kind == v1alpha1.Manual:
		case !d.Facts.Changes[name].Equal(cause.ChangedAt.Time):
			d.violate("%s is said to be restarted for the change of %s at %s, the last is of %s",
				d.w.key, name, cause.ChangedAt, d.Facts.Changes[name])
		case known && !cause.ChangedAt.After(last.changeTimes[name]) && !lacked[d.w.localSource(name)]:
			d.violate("%s is said to be restarted for %s, which has not changed since the last restart", d.w.key, name)
		}
	}
}
