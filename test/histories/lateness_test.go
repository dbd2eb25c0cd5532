package histories

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/stored"
)

// An omission leaves no event behind, so the judge audits the cluster as time passes. It asks since when a step has been due, by the truth
// alone. Any event that might delay the step lets the time begin anew.

const (
	// soon is how long a manager with prompt watches may take for a step that is due.
	soon = 15 * time.Second
	// The pause between two audits grows with the calm. The longest pause is shorter than any window.
	shortestAudit, longestAudit = 5 * time.Second, 150 * time.Second
)

// grace is how long a manager may take for a step. A step may need several writes to come back through the watches.
func (m *manager) grace() time.Duration { return soon + 4*m.latency }

func (j *judge) nextAudit() time.Time {
	return j.auditedAt.Add(min(max(j.auditedAt.Sub(j.c.calmSince)/4, shortestAudit), longestAudit))
}

// audit checks that no step is overdue.
func (j *judge) audit() {
	c := j.c
	j.auditedAt = c.now
	if len(c.managers) != 1 {
		return
	}
	limit := c.now.Add(-c.managers[0].grace())
	for _, w := range c.sortedWorkloads() {
		calm := latest(c.calmSince, w.movedAt, w.stirredAt)
		if !calm.Before(limit) {
			continue
		}
		if step, since := j.due(w, calm, comparison.lacking); step == "" || !since.Before(limit) {
			continue // An excuse counts only where KICK needs it.
		}
		if step, since := j.due(w, calm, j.lost); step != "" && since.Before(limit) {
			j.fail("I2: %s has been due for %s since %s; its request is %s", w.key, step, since.Format(clockFormat), c.describeRequest(w))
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

// due names the step that KICK has to take for a workload, and since when. The name is empty if KICK may wait.
func (j *judge) due(w *workload, calm time.Time, lacks func(comparison) bool) (step string, since time.Time) {
	v, r := j.c.truth(w), j.c.objects.request(w.key)
	open := r != nil && !r.Status.Phase.Terminal()
	owed := j.owed(w, v, lacks)
	switch {
	case open && v.atRest && !j.anyOlder(w, v) && !j.c.lostCause(w, r):
		return "the end of its request, since all old Pods are gone,", latest(calm, w.soakEnd(v.rules))
	case open && rollsOut(&r.Status) && !v.atRest:
		return "a failure, since its rollout is stuck,", w.stuckAt(calm, v.rules)
	case v.adoption != nil && !w.adopted():
		return "a request that records its adoption", calm
	case owed.words == "":
		return "", calm
	case !open && !v.atRest && !owed.newerThan(w):
		return "", calm // The rollout is going to bring the change.
	case !open && !v.atRest && w.rescopedAt.Add(j.c.managers[0].grace()).After(owed.at):
		j.excuse(unrequested, w, w.rescopedAt)
		return "", calm
	case !open:
		return "a request, since " + owed.words + ",", calm
	}
	if since, permitted := j.permittedSince(w, v, owed, calm); permitted && j.unopposed(w, v) {
		return "a stamp, since " + owed.words + ",", latest(since, j.othersCalm(w, v))
	}
	return "", calm
}

// lostCause reports whether a request waits with the change of a required source that was deleted since. Its Pods are still stale.
func (c *cluster) lostCause(w *workload, r *v1alpha1.KickRequest) bool {
	causes := stored.Changes(r.Status.Causes)
	return slices.ContainsFunc(w.uses(), func(u use) bool { return u.required() && c.sources[u.source] == nil && !causes[u.source].IsZero() })
}

// debt is what the staying Pods of a workload lack.
type debt struct {
	// words describe one Pod that needs a restart. They are empty if none does.
	words string
	// at is the time of the last change or wish that a Pod lacks.
	at   time.Time
	wish *wish
	// target is that change, if no wish is owed.
	target target
}

// newerThan reports whether the present template is too old to settle the debt.
func (d debt) newerThan(w *workload) bool {
	return d.at.After(w.changedAt.Add(tolerance)) && w.revised(d.at)
}

// asSeen moves a debt back to the change that KICK knows, if the content has since changed and changed back unseen.
func (j *judge) asSeen(d debt) debt {
	history := j.c.history[d.target.source]
	for _, s := range j.datingsOf(d.target.source, d.target.version) {
		if !s.first() && maps.Equal(part(history[s.previous].data, d.target.keys), part(d.target.data, d.target.keys)) {
			d.at = history[s.previous].at
		}
	}
	return d
}

// revised reports whether the present template had its revision before an instant.
func (w *workload) revised(at time.Time) bool {
	revision := w.revisionOf(w.spec.id)
	return revision != nil && revision.createdAt.Add(tolerance).Before(at)
}

// owed finds the debt of a workload. KICK owes nothing to Pods below a partition, or for a restart that has failed and was taken back.
func (j *judge) owed(w *workload, v view, lacks func(comparison) bool) debt {
	var owed debt
	r := j.c.objects.request(w.key)
	pods := slices.DeleteFunc(w.live(), func(p *pod) bool { return int32(p.ordinal) < w.spec.partition })
	failed := r != nil && r.Status.Phase == v1alpha1.PhaseFailed && w.failure != nil && (w.kicks.removed() || !v.atRest)
	for _, o := range j.c.compare(pods, v) {
		if !(failed && w.failure.covers(o.target)) && o.at.After(owed.at) && !o.fromCopy() && lacks(o) {
			owed = debt{words: o.String(), at: o.at, target: o.target}
		}
	}
	asked := w.wishIn(r)
	if i := slices.IndexFunc(pods, asked.concerns); i >= 0 && len(v.rules) > 0 && !(failed && w.failure.wish == asked) {
		owed = debt{words: fmt.Sprintf("Pod %s is older than the restart by hand", pods[i].name), at: latest(owed.at, asked.madeAt), wish: asked}
	}
	return owed
}

// anyOlder reports whether a Pod that KICK has to restart or wait for may look older than a change or a wish.
func (j *judge) anyOlder(w *workload, v view) bool {
	r := j.c.objects.request(w.key)
	if r != nil && r.Spec.Manual != nil && slices.ContainsFunc(w.pods, createdBy(r.Spec.Manual.RequestedAt.Time)) {
		return true
	}
	if w.spec.onDelete && slices.ContainsFunc(w.pods, createdBy(w.kicks.writtenAt.Add(tolerance))) {
		return true // The changes of that stamp count even if no policy covers them any more.
	}
	return slices.ContainsFunc(j.c.targets(v), func(t target) bool { return slices.ContainsFunc(w.pods, j.mayLookOlder(t)) })
}

// stuckAt is when a rollout that has been calm since an instant is stuck.
func (w *workload) stuckAt(calm time.Time, r rules) time.Time {
	for _, p := range w.pods {
		if p.deleted {
			calm = latest(calm, p.deletedAt.Add(grace))
		}
	}
	return calm.Add(r.deadline())
}
