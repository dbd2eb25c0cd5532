package histories

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// A step that KICK omits causes no event, so the oracle audits the cluster as time passes. It works out since when a step has been due,
// from the actual state alone. Any event that might delay the step resets that time.

const (
	// stepTime is how long a manager whose watches have no latency may take for a step that is due.
	stepTime = 15 * time.Second
	// The interval between two audits grows while nothing happens. The longest interval is shorter than any window.
	minAuditInterval, maxAuditInterval = 5 * time.Second, 150 * time.Second
)

// stepTimeout is how long a manager may take for a step. A step may need several writes to come back through the watches.
func (m *manager) stepTimeout() time.Duration { return stepTime + 4*m.latency }

func (o *oracle) nextAudit() time.Time {
	return o.auditedAt.Add(min(max(o.auditedAt.Sub(o.c.quietSince)/4, minAuditInterval), maxAuditInterval))
}

// audit checks that no step is overdue.
func (o *oracle) audit() {
	c := o.c
	o.auditedAt = c.now
	if len(c.managers) != 1 {
		return
	}
	limit := c.now.Add(-c.managers[0].stepTimeout())
	for _, w := range c.sortedWorkloads() {
		quietSince := latest(c.quietSince, w.storedAt, w.podChangedAt)
		if !quietSince.Before(limit) {
			continue
		}
		if step, since := o.dueStep(w, quietSince, comparison.stale); step == "" || !since.Before(limit) {
			continue // A known limit is counted only where KICK would otherwise be late.
		}
		step, since := o.dueStep(w, quietSince, o.missed)
		switch noticedAt := w.recoveryNoticedAt(); {
		case step == "" || !since.Before(limit):
		case !noticedAt.Before(limit):
			o.noteLimit(limitUnseenRecovery, w, noticedAt)
		default:
			o.fail("I2: %s has been due for %s since %s; its request is %s", w.key, step, since.Format(clockFormat), c.describeRequest(w))
		}
	}
}

func (c *cluster) describeRequest(w *workload) string {
	r := c.objects.request(w.key)
	if r == nil {
		return "missing"
	}
	return fmt.Sprintf("%s/%s: %s", r.Status.Phase, reasonOf(&r.Status), readyOf(&r.Status).Message)
}

// dueStep names the step that KICK has to take for a workload, and since when. The name is empty if KICK may wait.
func (o *oracle) dueStep(w *workload, quietSince time.Time, lacks func(comparison) bool) (step string, since time.Time) {
	v := o.c.actualView(w)
	r := o.c.objects.request(w.key)
	open := r != nil && !r.Status.Phase.Terminal()
	need := o.neededRestart(w, v, lacks)
	switch {
	case open && v.fullyAvailable && !o.anyOlder(w, v) && !o.waitsForDeletedSource(w):
		return "the end of its request, since all old Pods are gone,", latest(quietSince, w.soakEnd(v.policies))
	case open && rollingOut(&r.Status) && !v.fullyAvailable:
		if w.spec.onDelete && reasonOf(&r.Status) == v1alpha1.ReasonRolloutBlocked {
			return "", quietSince // Only a user can replace the Pods, and the request says so.
		}
		if w.spec.onDelete && reasonOf(&r.Status) == v1alpha1.ReasonSoaking {
			return "the reason RolloutBlocked", w.stuckAt(quietSince, v.policies).Add(v.policies.soak())
		}
		return "a failure, since its rollout is stuck,", w.stuckAt(quietSince, v.policies)
	case v.adoption != nil && !w.adopted():
		return "a request that records its adoption", quietSince
	case need.description == "":
		return "", quietSince
	case !open && !v.fullyAvailable && !o.asFirstRead(o.asRead(need)).newerThan(w):
		return "", quietSince // The rollout is going to deliver the change.
	case !open:
		return "a request, since " + need.description + ",", quietSince
	}
	if since, permitted := o.unblockedSince(w, v, need, quietSince); permitted && o.notBlockedByOthers(w, v) {
		return "a restart, since " + need.description + ",", latest(since, o.othersQuietSince(w, v))
	}
	return "", quietSince
}

// waitsForDeletedSource reports whether a Pod may look older than the last change of a required source that was deleted since, or of
// an emptied Secret.
func (o *oracle) waitsForDeletedSource(w *workload) bool {
	return slices.ContainsFunc(w.uses(), func(u use) bool {
		history := o.c.history[u.source]
		emptied := u.source.Kind == v1alpha1.Secret && len(history) > 0 && len(history[len(history)-1].data) == 0
		deleted := u.required() && o.c.sources[u.source] == nil && len(history) > 0
		if !deleted && !emptied {
			return false
		}
		last := target{source: u.source, version: len(history) - 1, change: history[len(history)-1]}
		return slices.ContainsFunc(w.pods, func(p *pod) bool { return p.scheduledBy(o.latestTimestamp(last)) })
	})
}

// restartNeed is why the non-terminating Pods of a workload need a restart.
type restartNeed struct {
	// description describes one Pod that needs a restart. It is empty if no Pod does.
	description string
	// at is the time of the last change or manual restart that a Pod lacks.
	at     time.Time
	manual *manualRestart
	// target is that change, unless a manual restart is pending.
	target target
}

// newerThan reports whether the need arose after the current template, so that its rollout does not deliver the change.
func (need restartNeed) newerThan(w *workload) bool {
	return need.at.After(w.templateChangedAt.Add(tolerance)) && w.revisionOlderThan(need.at)
}

// asRead moves a need back to the change that KICK knows, if a later change was reverted before KICK read it.
func (o *oracle) asRead(need restartNeed) restartNeed {
	history := o.c.history[need.target.source]
	for _, s := range o.readsOfChange(need.target.source, need.target.version) {
		if !s.first() && !s.caughtUp() && maps.Equal(selectKeys(history[s.previous].data, need.target.keys), selectKeys(need.target.data, need.target.keys)) {
			need.at = history[s.previous].at
		}
	}
	return need
}

// asFirstRead backdates a change without a timestamp to the write before it, if that change came before a first read.
func (o *oracle) asFirstRead(need restartNeed) restartNeed {
	for _, s := range o.readsOfChange(need.target.source, need.target.version) {
		if need.target.noTimestamp && s.first() && s.written.Before(need.at) {
			need.at = s.written
		}
	}
	return need
}

// atLastTimestamp backdates a change without a timestamp to the write before it, if a manager read both at once.
func (o *oracle) atLastTimestamp(need restartNeed) restartNeed {
	for _, s := range o.readsOfChange(need.target.source, need.target.version) {
		if need.target.noTimestamp && s.previous < need.target.version-1 && s.written.Before(need.at) {
			need.at = s.written
		}
	}
	return need
}

// lastDetectable returns the change that a container lacks, or the earlier change to the same content if no manager read the content between.
// A first read detects only the last change that has a timestamp.
func (o *oracle) lastDetectable(comp comparison) target {
	t := comp.target
	for _, s := range o.readsOfChange(t.source, t.version) {
		if o.readSameContent(comp, s) {
			t.version = min(t.version, o.c.lastChangeFor(t, s.previous))
		}
		for s.first() && t.version > 0 && o.c.history[t.source][t.version].noTimestamp {
			t.version = o.c.lastChangeFor(t, t.version-1)
		}
	}
	t.change = o.c.history[t.source][t.version]
	return t
}

// revisionOlderThan reports whether the revision of the current template was created before the given time.
func (w *workload) revisionOlderThan(at time.Time) bool {
	revision := w.revisionOf(w.spec.id)
	return revision != nil && revision.createdAt.Add(tolerance).Before(at)
}

// neededRestart finds out why a workload needs a restart. KICK does not have to restart Pods below a partition, or to repeat a restart that
// has failed and was rolled back.
func (o *oracle) neededRestart(w *workload, v view, lacks func(comparison) bool) restartNeed {
	var need restartNeed
	r := o.c.objects.request(w.key)
	pods := slices.DeleteFunc(w.live(), func(p *pod) bool { return int32(p.ordinal) < w.spec.partition })
	reportedFailed := r != nil && r.Status.Phase == v1alpha1.PhaseFailed && w.failure != nil
	leftToUser := w.spec.onDelete && w.spec.id.stamp == w.lastRestart.stamp // The strategy has changed since the failure.
	notRecovered := w.lastRestart.removed() || !v.fullyAvailable || leftToUser
	failed := reportedFailed && notRecovered
	for _, comp := range o.c.compare(pods, v) {
		if failed && w.failure.covers(o.lastDetectable(comp)) {
			continue
		}
		if comp.at.After(need.at) && !comp.fromKubeletCache() && lacks(comp) {
			need = restartNeed{description: comp.String(), at: comp.at, target: comp.target}
		}
	}
	manual := w.manualRestartIn(r)
	manualFailed := w.failure != nil && w.failure.manual == manual && notRecovered // A later change does not bring its override back.
	awaitsManual := func(p *pod) bool {
		if !manual.appliesTo(p) {
			return false
		}
		// A Pod from the second of restartAt stays. The restart that follows for it has none of the rights of the manual restart.
		return !w.isArgoRollout() || w.lastRestart.writtenAt.Before(manual.createdAt) || p.created.Before(w.restartAt())
	}
	if i := slices.IndexFunc(pods, awaitsManual); i >= 0 && len(v.policies) > 0 && !manualFailed {
		rollingOutManual := !v.fullyAvailable && !restartNeed{at: manual.createdAt}.newerThan(w)
		if rollingOutManual && need.description != "" {
			return need // A later change has none of the rights of the manual restart.
		}
		description := fmt.Sprintf("Pod %s is older than the manual restart", pods[i].name)
		need = restartNeed{description: description, at: latest(need.at, manual.createdAt), manual: manual}
	}
	return need
}

// anyOlder reports whether a Pod that KICK has to restart or wait for may look older than a change or a manual restart.
func (o *oracle) anyOlder(w *workload, v view) bool {
	r := o.c.objects.request(w.key)
	if r != nil && r.Spec.Manual != nil && slices.ContainsFunc(w.pods, createdBy(r.Spec.Manual.RequestedAt.Time)) {
		return true
	}
	if w.spec.onDelete && slices.ContainsFunc(w.pods, createdBy(w.lastRestart.writtenAt.Add(tolerance))) {
		return true // The changes of that restart count even if no policy covers them any more.
	}
	if w.spec.onDelete && r != nil && r.Status.CurrentRollout != nil { // So do the changes that have joined it during its wait.
		joinedAt := requeststatus.Changes(r.Status.CurrentRollout.Covers).Latest()
		if slices.ContainsFunc(w.pods, func(p *pod) bool { return p.scheduledBy(joinedAt) }) {
			return true
		}
	}
	return slices.ContainsFunc(o.c.targets(v), func(t target) bool { return slices.ContainsFunc(w.pods, o.mayLookOlder(t)) })
}

// stuckAt is when a rollout counts as stuck if nothing has happened since the given time.
func (w *workload) stuckAt(quietSince time.Time, policies policySet) time.Time {
	for _, p := range w.pods {
		if p.deleted {
			quietSince = latest(quietSince, p.deletedAt.Add(gracePeriod))
		}
	}
	return quietSince.Add(policies.deadline())
}
