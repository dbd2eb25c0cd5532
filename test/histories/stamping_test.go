package histories

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/stored"
)

// weigh checks a stamp when it is decided. A manager may decide on an outdated cache, so a broken promise is only an objection so far.
func (j *judge) weigh(d *decision) {
	j.permitted(d)
	j.notEarly(d)
	j.evictable(d)
	j.obeysCluster(d)
	j.limited(d)
	j.undisturbed(d)
	j.caused(d)
	j.followsCanaries(d)
	if !d.asked() {
		j.restrained(d)
	}
	j.needed(d)
}

// object keeps the first objection.
func (d *decision) object(format string, args ...any) {
	if d.objection == "" {
		d.objection = fmt.Sprintf(format, args...)
	}
}

// asked reports whether a person's wish for a restart is open. Removing the stamp that answered a wish opens the wish again.
func (d *decision) asked() bool {
	last, wish := d.w.kicks, d.Facts.Manual
	return wish != nil && (!equality.Semantic.DeepEqual(wish, last.wish) || last.removed() || last.request != d.Request.UID)
}

// stamps checks a stamp when the API server accepts it.
func (j *judge) stamps(m *manager, w *workload, value string) {
	j.stamped++
	j.tell("%s stamps %s with %s", m, w.key, value)
	d := m.decisions[w.key]
	switch {
	case d.Step.Stamp != value || !j.onRecord[value]:
		j.fail("%s gets a stamp that was not decided and stored first", w.key)
	case d.Workload.UID() != w.uid || d.spec.id != w.spec.id:
		j.fail("I6: %s is stamped, and another template was judged", w.key)
	case w.spec.paused:
		j.fail("I5: %s is stamped while it is paused", w.key)
	case w.spec.id.stamp == value:
		j.fail("%s is stamped with the value it carries", w.key)
	case d.objection != "":
		j.fail("%s", d.objection)
	default:
		j.once(d)
	}
	if d.limit != "" {
		j.excuse(d.limit, w, j.c.now)
	}
	j.trials.noteTry(d)
	w.kicks = w.kicks.followedBy(d)
}

// permitted is I5: every link of the gate allows the stamp, as far as the manager knows.
func (j *judge) permitted(d *decision) {
	switch {
	case !d.rules.resumedFor(d.openManual()).act():
		d.object("I5: %s is stamped, and no policy that acts selects it", d.w.key)
	case !d.rules.open(d.Now) && !(d.asked() && d.Facts.Manual.Override):
		d.object("I5: %s is stamped outside its windows", d.w.key)
	case !d.rules.reconciled(j.c.owners[d.w.key]) && !(d.asked() && d.Facts.Manual.Override):
		d.object("I5: %s is stamped, and its owner is %+v", d.w.key, j.c.owners[d.w.key])
	}
	for _, u := range d.uses {
		if d.objects[sourceAddress(u.source)] == nil && u.required() && !j.c.hidden(u.source) {
			d.object("I5: %s is stamped, and new Pods would not start without %s", d.w.key, u.source)
		}
	}
}

// limited checks I5 for maxConcurrent. A manager need not count restarts that a second leader began beside it.
func (j *judge) limited(d *decision) {
	for _, p := range d.rules {
		others := 0
		for _, w := range j.c.workloads {
			if w != d.w && d.m.countsAgainst(w, p) {
				others++
			}
		}
		last := d.m.decisions[d.w.key]
		hasSlot := holdsSlot(&d.Request.Status) || last != nil && (last.Step.Stamp != "" || holdsSlot(&last.Step.Status))
		if limit := p.Spec.Restart.MaxConcurrent; limit != nil && others >= int(*limit) && !hasSlot {
			d.object("I5: %s is stamped, and %d are restarting under policy %s", d.w.key, others, p.Name)
		}
	}
}

// countsAgainst reports whether a workload is restarting under a policy, and the manager knows it.
func (m *manager) countsAgainst(w *workload, p *v1alpha1.KickPolicy) bool {
	r, last := m.c.objects.request(w.key), m.decisions[w.key]
	switch {
	case r == nil || r.Spec.TargetRef.UID != w.uid || !holdsSlot(&r.Status):
		return false
	case w.kicks.by != m && w.kicks.at.Add(tolerance).After(m.since):
		return false
	case last == nil:
		return m.since.Equal(m.c.now) && r.Status.CurrentRollout.StartedAt.Add(tolerance).Before(m.since) &&
			rulesFor(m.cache, w.key, w.labels).has(p)
	default:
		return last.Request.UID == r.UID && holdsSlot(&last.Step.Status) && last.rules.has(p)
	}
}

func holdsSlot(s *v1alpha1.KickRequestStatus) bool {
	return s.Phase == v1alpha1.PhaseExecuting && reasonOf(s) == v1alpha1.ReasonStamping || rollsOut(s)
}

func rollsOut(s *v1alpha1.KickRequestStatus) bool {
	reasons := []string{v1alpha1.ReasonRollingOut, v1alpha1.ReasonSoaking, v1alpha1.ReasonPodsCrashing, v1alpha1.ReasonRolloutBlocked}
	return s.Phase == v1alpha1.PhaseExecuting && slices.Contains(reasons, reasonOf(s))
}

// mayFix reports whether a Pod of the present template has crashed or has been starting for a minute, and may lack a change.
func (j *judge) mayFix(d *decision) bool {
	return slices.ContainsFunc(d.w.livedLately(), func(p *pod) bool {
		troubled := func(k *container) bool {
			return k.restarts > 0 || !k.started.IsZero() && j.c.now.Sub(k.started) > time.Minute-2*tolerance
		}
		lacks := slices.ContainsFunc(j.c.targets(d.view), func(t target) bool { return j.mayLookOlder(t)(p) })
		return d.w.isNew(p) && !p.ready && lacks && slices.ContainsFunc(p.containers, troubled)
	})
}

// isNew reports whether a Pod belongs to the present rollout. Every Pod of an Argo Rollout may do so.
func (w *workload) isNew(p *pod) bool {
	return p.revision.id == w.spec.id || w.key.kind == v1alpha1.ArgoRollout
}

// anyNewStarted reports whether a Pod of the present rollout shows that it has come as far as reading its sources.
func (w *workload) anyNewStarted() bool {
	return slices.ContainsFunc(w.live(), func(p *pod) bool {
		return w.isNew(p) && slices.ContainsFunc(p.published, func(shown run) bool { return !shown.started.IsZero() })
	})
}

// undisturbed checks that no stamp interrupts a rollout that has made progress within the deadline.
func (j *judge) undisturbed(d *decision) {
	w, revision := d.w, d.w.revisionOf(d.w.spec.id)
	shrinks := w.status.updated == w.status.replicas && w.status.replicas > w.spec.replicas // Only surplus Pods are left.
	// Progress shows only when the workload controller writes the status. A clock may be late then, and ahead now.
	recent := j.c.now.Add(2*tolerance + w.pace.controller - d.rules.deadline())
	rollback := !w.isRollout() && revision != nil && !revision.createdAt.After(w.changedAt)
	// KICK counts old Pods while a request is open, and for its own restart only after half a minute.
	watched := w.openedAt.Add(tolerance).Before(w.shrunkAt) && w.shrunkAt.Sub(w.kicks.at) > 30*time.Second+tolerance
	regrown := w.progress().Remaining > w.steps.Remaining // A StatefulSet replaces a lost Pod by one of the old template.
	// The status may still count a Pod as unready.
	ailing := countReady(w.live()) < len(w.live()) || w.status.ready < w.status.updated
	switch {
	case w.completed || shrinks || w.gaveUp():
	case w.isRollout() && w.progress().Remaining == 0 && !w.argo.release.moves(): // Its ReplicaSets are only being scaled.
	case ailing && w.progress().Remaining == 0: // No rollout is going to cure these Pods.
	case d.asked() && d.templateOlder() && slices.ContainsFunc(w.livedLately(), createdBy(d.Facts.Manual.RequestedAt.Time)):
		// Only time would tell a Pod that hangs from one that starts.
	case j.mayFix(d):
	case w.leavesAfter(recent):
		d.object("%s is stamped while an old Pod shuts down", w.key)
	case w.steppedAt.After(recent) && rollback:
		d.limit = intoRollback
	case w.steppedAt.After(recent), w.shrunkAt.After(recent) && watched && !regrown:
		d.object("%s is stamped %s after the last new Pod and %s after the last old Pod",
			w.key, j.c.now.Sub(w.steppedAt), j.c.now.Sub(w.shrunkAt))
	case w.leftAt.After(recent):
		d.limit = traceless
	}
}

// clockDifference is how far ahead the clock that made a restart may have been for it to count.
const clockDifference = time.Minute

// restrained checks quiet period and minimum interval.
func (j *judge) restrained(d *decision) {
	still := d.w.spec.id.stamp == d.w.kicks.value && d.w.kicks.by == d.m
	interval := d.rules.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.MinInterval })
	last := d.w.kicks.at
	if d.w.kicks.request != d.Request.UID {
		last, _ = time.Parse(time.RFC3339Nano, d.w.kicks.value) // All that is left of a restart whose request was deleted.
	}
	ahead := last.Sub(d.Now)
	repeated := d.Step.Status.CurrentRollout.Attempts > 0 // A removed stamp, even one that has come back since.
	// A stamp by itself replaces no Pod where that is done by hand.
	if still && !d.w.spec.onDelete && !repeated && interval > 0 && ahead > tolerance-interval && ahead <= clockDifference {
		d.object("I5: %s is stamped at %s after %s", d.w.key, d.Now, last)
	}
	// A successor whose clock is a little behind carries out what was decided before it.
	decidedAt := d.Now
	if at, err := time.Parse(time.RFC3339Nano, d.Step.Stamp); err == nil && at.After(decidedAt) {
		decidedAt = at
	}
	quiet := d.rules.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.QuietPeriod })
	most := d.rules.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.MaxQuiet })
	open := stored.Uncovered(&d.Request.Status, d.Facts.Changes)
	ruledAt := instant.Latest(j.c.ruledAt, d.m.heard["KickPolicy"], d.m.heard["ClusterKickPolicy"])
	if record := d.Request.Status.CurrentRollout; record != nil && len(open) == 0 && !ruledAt.Before(record.StartedAt.Add(-tolerance)) {
		return // These changes have had their quiet period under other policies.
	}
	opened := d.Step.Status.OpenSince()
	for name, at := range d.Facts.Changes {
		covered := !at.After(d.w.kicks.dates[name])
		decidedAt := decidedAt
		// The same, where the ledger was lost with the leader and the successor decides anew.
		if record := d.Request.Status.CurrentRollout; record != nil && open[name].IsZero() && record.StartedAt.After(decidedAt) {
			decidedAt = record.StartedAt.Time
		}
		if quiet > 0 && !covered && decidedAt.Before(at.Add(min(quiet, most))) && decidedAt.Before(opened.Add(most)) {
			d.object("I5: %s is stamped %s after a change of %s", d.w.key, decidedAt.Sub(at), name)
		}
	}
}

// once checks I6: while a stamp and its request remain, only a later change brings another stamp.
func (j *judge) once(d *decision) {
	last := d.w.kicks
	if d.asked() || last.value == "" || last.value != d.w.spec.id.stamp || last.request != d.Request.UID {
		return
	}
	for name, at := range d.Facts.Changes {
		if at.After(last.dates[name]) {
			return
		}
	}
	j.fail("I6: %s is stamped again for changes that its stamp %s covers", d.w.key, last.value)
}

// caused checks that every named cause has changed since the last restart.
func (j *judge) caused(d *decision) {
	last, known := d.w.kicks, d.w.kicks.request == d.Request.UID && d.w.kicks.value == d.w.spec.id.stamp
	if len(d.Step.Status.Causes) == 0 {
		d.object("%s is stamped, and no cause is named", d.w.key)
	}
	lacked := map[deps.Source]bool{} // by Pods that a partition or their strategy has kept
	for _, t := range j.c.targets(d.view) {
		lacked[t.source] = slices.ContainsFunc(d.w.livedLately(), j.mayLookOlder(t))
	}
	for _, cause := range d.Step.Status.Causes {
		name := deps.Source{Kind: cause.Kind, Name: cause.Name}
		switch {
		case cause.Kind == v1alpha1.Manual && !d.asked() && !cause.ChangedAt.After(last.at) && !slices.ContainsFunc(d.w.livedLately(), createdBy(cause.ChangedAt.Time)):
			d.object("%s is said to be restarted for %s, whose wish was fulfilled", d.w.key, cause.Name)
		case cause.Kind == v1alpha1.Manual:
		case !d.Facts.Changes[name].Equal(cause.ChangedAt.Time):
			d.object("%s is said to be restarted for the change of %s at %s, the last is of %s",
				d.w.key, name, cause.ChangedAt, d.Facts.Changes[name])
		case known && !cause.ChangedAt.After(last.dates[name]) && !lacked[d.w.own(name)]:
			d.object("%s is said to be restarted for %s, which has not changed since the last restart", d.w.key, name)
		}
	}
}
