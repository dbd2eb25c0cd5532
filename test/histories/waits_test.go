package histories

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// I10: KICK's own waits end. The audit of lateness asks whether a step is due by KICK's rules. This one asks only for the result, so it
// also finds a rule that waits for itself. It holds under the default policy, for Pods that start within seconds.

// The defaults of a policy.
const (
	defaultQuiet    = 5 * time.Second
	defaultInterval = 30 * time.Second
	longestInterval = 5 * time.Minute
)

const (
	// deliveryTime allows for a rollout under way, a minute for a new Pod that is not ready, and KICK's own rollout.
	deliveryTime = 3 * time.Minute
	// burst is how long an edit may prolong the minimum interval.
	burst = 2 * longestInterval
	// rescaling is how long a request may lose its cause. A Pod that an autoscaler adds counts as progress for a minute.
	rescaling = 90 * time.Second
)

// activity is what people and their tools have done. Renewals and autoscalers do not count, because they never stop.
type activity struct {
	touchedAt time.Time
	edits     []time.Time
}

// touch lets the time for I10 begin anew.
func (j *judge) touch() { j.touchedAt = j.c.now }

// edited notes a change of a source. Changes that come within a second count as one.
func (j *judge) edited() {
	if j.touch(); len(j.edits) == 0 || j.c.now.Sub(j.edits[len(j.edits)-1]) > time.Second {
		j.edits = append(j.edits, j.c.now)
	}
}

// bound is how long a workload may stay stale or unhealthy. Each recent edit may double the minimum interval once.
func (j *judge) bound(since time.Time) time.Duration {
	old, _ := slices.BinarySearchFunc(j.edits, since.Add(-burst), time.Time.Compare)
	return deliveryTime + min(defaultInterval<<min(len(j.edits)-old, 4), longestInterval)
}

// watchWaits checks I10 from now on, for as long as the condition holds.
func (j *judge) watchWaits(while func() bool) {
	if !while() {
		return
	}
	for _, w := range j.c.sortedWorkloads() {
		j.waitsEnd(w)
	}
	j.c.after(10*time.Second, func() { j.watchWaits(while) })
}

func (j *judge) waitsEnd(w *workload) {
	c := j.c
	if w.stalledTruly() || w.awaitsPromotion() {
		w.accountedAt = c.now
	}
	if len(c.managers) == 0 || c.now.Sub(j.touchedAt) < deliveryTime || w.hasBadContent() || c.chart.releasing(w) {
		return
	}
	trouble, since := w.trouble()
	since = latest(since, j.touchedAt, c.managers[0].since)
	if trouble != "" && c.now.Sub(since) > j.bound(since) && c.now.Sub(w.accountedAt) > rescaling {
		j.fail("I10: nobody has acted for %s, and in %s %s; its request is %s",
			c.now.Sub(since).Round(time.Second), w.key, trouble, c.describeRequest(w))
	}
}

// hasBadContent reports whether new Pods of the workload could not get ready, whatever KICK does: they or their server would read bad
// content, or the server's own Pods cannot be replaced.
func (w *workload) hasBadContent() bool {
	if s := w.server; s != nil && (s.hasBadContent() || s.spec.id.missing || s.stalledTruly()) {
		return true
	}
	return slices.ContainsFunc(w.uses(), func(u use) bool { return flawed(w.c.content(u.source).data) })
}

// lacks lists what the Pods that stay have read before a change.
func (w *workload) lacks() []comparison {
	return slices.DeleteFunc(w.c.compare(w.live(), w.c.truth(w)), func(o comparison) bool { return !o.lacking() })
}

// trouble describes the Pod that has been stale or unready for the longest time. It is empty if there is none. A Pod without an image is
// nothing that KICK could fix.
func (w *workload) trouble() (words string, since time.Time) {
	since = w.c.now
	for _, o := range w.lacks() {
		if at := w.c.history[o.source][o.r.version+1].at; at.Before(since) && w.c.judge.lost(o) {
			words, since = o.String(), at
		}
	}
	for _, p := range w.live() {
		if at := latest(p.created, p.readyAt); !p.ready && !p.revision.id.missing && at.Before(since) {
			words, since = fmt.Sprintf("Pod %s is not ready", p.name), at
		}
	}
	return words, since
}

// stalledTruly reports whether the request is Stalled, for a cause that is true and lies outside KICK.
func (w *workload) stalledTruly() bool {
	r := w.c.objects.request(w.key)
	if r == nil || !meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionStalled) {
		return false
	}
	switch reasonOf(&r.Status) {
	case v1alpha1.ReasonRolloutBlocked, v1alpha1.ReasonPodsCrashing, v1alpha1.ReasonRolloutFailed, v1alpha1.ReasonRolloutDeadlineExceeded:
		return w.needsPerson()
	case v1alpha1.ReasonReleaseFailed:
		return w.lacksRejectedChange()
	case v1alpha1.ReasonEvictionBlocked, v1alpha1.ReasonDowntime:
		return w.againstEviction(rulesFor(w.c.objects, w.key, w.labels)) != ""
	default:
		return false
	}
}

// needsPerson reports whether a Pod is not ready, and no restart that KICK may make would fix that.
func (w *workload) needsPerson() bool {
	live := w.live()
	if countReady(live) == len(live) {
		return false
	}
	unevictable := w.isRollout() && w.againstEviction(rulesFor(w.c.objects, w.key, w.labels)) != ""
	return w.spec.id.missing || unevictable || slices.ContainsFunc(live, (*pod).blocksItsSet) || w.lacksRejectedChange()
}

// lacksRejectedChange reports whether a Pod lacks a change of a release that has failed.
func (w *workload) lacksRejectedChange() bool {
	if ch := w.c.chart; ch.owns(w) {
		ofRelease := func(o comparison) bool { return ch.wrote(o.source) || ch.amended[o.source] == o.version }
		return ch.rejected && slices.ContainsFunc(w.lacks(), ofRelease)
	}
	failed := w.argo.release == aborted || w.spec.id.missing
	return w.isRollout() && failed && slices.ContainsFunc(w.lacks(), w.cameWithRelease)
}

// cameWithRelease reports whether a change came no later than the quiet period after the release of a Rollout began.
func (w *workload) cameWithRelease(o comparison) bool {
	return !o.at.After(w.deployedAt.Add(defaultQuiet + tolerance))
}

// awaitsPromotion reports whether a Rollout is paused, and its promotion is going to deliver all that its Pods lack. That pause is the
// wait of whoever wrote the Rollout's steps.
func (w *workload) awaitsPromotion() bool {
	r, later := w.c.objects.request(w.key), func(o comparison) bool { return !w.cameWithRelease(o) }
	saysSo := r != nil && reasonOf(&r.Status) == v1alpha1.ReasonReleaseInProgress
	return saysSo && w.argo.release == pausedAtCanary && !slices.ContainsFunc(w.lacks(), later)
}
