package histories

import (
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// I10: KICK causes no endless waits. The audit in oracle_overdue_test.go checks whether a step is due by KICK's rules. This file checks
// only the result, so it also finds a rule that waits for itself. The check applies under the default policy, to Pods that start within
// seconds.

// The defaults of a policy.
const (
	defaultQuiet    = 5 * time.Second
	defaultInterval = 30 * time.Second
	maxInterval     = 5 * time.Minute
)

const (
	// deliveryTime allows for a rollout under way, a minute for a new Pod that is not ready, and KICK's own rollout.
	deliveryTime = 3 * time.Minute
	// editWindow is how long an edit may prolong the minimum interval.
	editWindow = 2 * maxInterval
	// scalingTolerance is how long a request may stop naming the cause of its wait. An old Pod that an autoscaler removes counts as progress
	// for a minute.
	scalingTolerance = 90 * time.Second
)

// activity is what users and their tools have done. Renewals and autoscalers do not count, because they never stop.
type activity struct {
	lastActivityAt time.Time
	edits          []time.Time
}

// noteActivity resets the timer for I10.
func (o *oracle) noteActivity() { o.lastActivityAt = o.c.now }

// noteEdit notes a change of a source. Changes that come within a second count as one.
func (o *oracle) noteEdit() {
	o.noteActivity()
	if len(o.edits) == 0 || o.c.now.Sub(o.edits[len(o.edits)-1]) > time.Second {
		o.edits = append(o.edits, o.c.now)
	}
}

// maxWait is how long a workload may stay stale or unhealthy. Each recent edit may double the minimum interval once.
func (o *oracle) maxWait(since time.Time) time.Duration {
	old, _ := slices.BinarySearchFunc(o.edits, since.Add(-editWindow), time.Time.Compare)
	return deliveryTime + min(defaultInterval<<min(len(o.edits)-old, 4), maxInterval)
}

// slowStartAllowance is how much more than a minute a new Pod may take to become ready, because a ready Pod has taken long too. That Pod
// may have waited for its server.
func (w *workload) slowStartAllowance() (extra time.Duration) {
	for _, p := range w.live() {
		restarted := slices.ContainsFunc(p.containers, func(k *container) bool { return k.restarts > 0 })
		if p.ready && !restarted {
			extra = max(extra, p.readyAt.Sub(p.startedAt)*3/2-time.Minute)
		}
	}
	return extra
}

// watchWaits checks I10 from now on, for as long as the condition is true.
func (o *oracle) watchWaits(while func() bool) {
	if !while() {
		return
	}
	for _, w := range o.c.sortedWorkloads() {
		o.checkWaitEnds(w)
	}
	o.c.after(7*time.Second, func() { o.watchWaits(while) }) // Not in step with an autoscaler.
}

func (o *oracle) checkWaitEnds(w *workload) {
	c := o.c
	scaledAgain := w.specChangedAt.After(w.waitExplainedAt) && w.specChangedAt.Sub(w.waitExplainedAt) <= scalingTolerance
	if scaledAgain && w.spec.id.imageMissing {
		w.waitExplainedAt = w.specChangedAt
	}
	w.noteExplainedWait()
	if len(c.managers) == 0 || c.now.Sub(o.lastActivityAt) < deliveryTime || w.hasBadContent() || c.chart.releasing(w) {
		return
	}
	problem, since := w.oldestProblem()
	since = latest(since, o.lastActivityAt, c.managers[0].startedAt)
	allowed := o.maxWait(since) + w.slowStartAllowance()
	overdue := problem != "" && c.now.Sub(since) > allowed && c.now.Sub(w.waitExplainedAt) > scalingTolerance
	switch {
	case !overdue:
	case c.chart.appliedNothingSinceHook(w):
		o.noteLimit(limitUnseenHookEnd, w, o.lastActivityAt)
	case w.stoppedByApparentLoop():
		o.noteLimit(limitApparentLoop, w, w.lastRestart.writtenAt)
	default:
		o.fail("I10: nobody has acted for %s, and in %s %s; its request is %s",
			c.now.Sub(since).Round(time.Second), w.key, problem, c.describeRequest(w))
	}
}

// stoppedByApparentLoop reports whether the request shows RestartLoop, and a source did change equally long after each of the last three
// restarts. No Pod of the model writes a source, so that was chance.
func (w *workload) stoppedByApparentLoop() bool {
	const restarts, jitter = 3, 5 * time.Second
	r := w.c.objects.request(w.key)
	if r == nil || reasonOf(&r.Status) != v1alpha1.ReasonRestartLoop || len(w.restartTimes) < restarts {
		return false
	}
	return slices.ContainsFunc(w.c.targets(w.c.actualView(w)), func(last target) bool {
		delay := last.at.Sub(w.lastRestart.writtenAt)
		lacksSuchChange := func(restartedAt time.Time) bool {
			return !slices.ContainsFunc(w.c.history[last.source], func(c change) bool { return (c.at.Sub(restartedAt) - delay).Abs() <= jitter })
		}
		// A change that KICK reads late gets the end of its second, which may lie after a restart.
		mayLookLater := !last.at.Before(w.lastRestart.writtenAt.Truncate(time.Second))
		return mayLookLater && !slices.ContainsFunc(w.restartTimes[len(w.restartTimes)-restarts:], lacksSuchChange)
	})
}

func (w *workload) noteExplainedWait() {
	if w.stalledExternally() || w.awaitsPromotion() {
		w.waitExplainedAt = w.c.now
	}
}

// hasBadContent reports whether new Pods of the workload could not become ready, whatever KICK does: they or their server would read bad
// content, or the server's own Pods cannot be replaced.
func (w *workload) hasBadContent() bool {
	broken := func(s *workload) bool {
		stalled := s.stalledExternally() || w.c.now.Sub(s.waitExplainedAt) <= scalingTolerance
		return s.hasBadContent() || s.spec.id.imageMissing || stalled || slices.ContainsFunc(s.live(), hasMissingImage)
	}
	if w.server != nil && broken(w.server) {
		return true
	}
	return slices.ContainsFunc(w.uses(), func(u use) bool { return hasDefect(w.c.content(u.source).data) })
}

// hasMissingImage matches a Pod that keeps a StatefulSet down even after a rollback.
func hasMissingImage(p *pod) bool { return p.revision.id.imageMissing && p.blocksStatefulSet() }

// staleReads lists the reads of non-terminating Pods that lack a change.
func (w *workload) staleReads() []comparison {
	return slices.DeleteFunc(w.c.compare(w.live(), w.c.actualView(w)), func(comp comparison) bool { return !comp.stale() })
}

// oldestProblem describes the Pod that has been stale or not ready for the longest time. It is empty if there is none. It skips a Pod whose
// image does not exist, because KICK cannot fix that.
func (w *workload) oldestProblem() (text string, since time.Time) {
	since = w.c.now
	for _, comp := range w.staleReads() {
		if at := w.c.history[comp.source][comp.r.version+1].at; at.Before(since) && w.c.oracle.missed(comp) {
			text = comp.String()
			since = at
		}
	}
	for _, p := range w.live() {
		if at := latest(p.created, p.readyAt); !p.ready && !p.revision.id.imageMissing && at.Before(since) {
			text = fmt.Sprintf("Pod %s is not ready", p.name)
			since = at
		}
	}
	return text, since
}

// stalledExternally reports whether the request is Stalled, for a cause that is true and lies outside KICK.
func (w *workload) stalledExternally() bool {
	r := w.c.objects.request(w.key)
	if r == nil || !meta.IsStatusConditionTrue(r.Status.Conditions, v1alpha1.ConditionStalled) {
		return false
	}
	switch reasonOf(&r.Status) {
	case v1alpha1.ReasonRolloutBlocked, v1alpha1.ReasonPodsCrashing, v1alpha1.ReasonRolloutFailed, v1alpha1.ReasonRolloutDeadlineExceeded:
		return w.needsUserAction()
	case v1alpha1.ReasonReleaseFailed:
		return w.lacksChangeOfFailedRelease()
	case v1alpha1.ReasonEvictionBlocked, v1alpha1.ReasonDowntime:
		return w.evictionBlocker(policiesFor(w.c.objects, w.key, w.labels)) != ""
	default:
		return false
	}
}

// needsUserAction reports whether a Pod is not ready, and no restart that KICK may make would fix that.
func (w *workload) needsUserAction() bool {
	live := w.live()
	if countReady(live) == len(live) {
		return false
	}
	unevictable := w.isArgoRollout() && w.evictionBlocker(policiesFor(w.c.objects, w.key, w.labels)) != ""
	return w.spec.id.imageMissing || unevictable || slices.ContainsFunc(live, (*pod).blocksStatefulSet) || w.lacksChangeOfFailedRelease()
}

// lacksChangeOfFailedRelease reports whether a Pod lacks a change of a release that has failed.
func (w *workload) lacksChangeOfFailedRelease() bool {
	if ch := w.c.chart; ch.owns(w) {
		ofRelease := func(comp comparison) bool {
			// Nothing shows which version its kubelet had, nor the order within a second.
			mayHaveCachedCopy := comp.p.scheduledBy(w.c.oracle.latestTimestamp(comp.target))
			written := ch.wrote(comp.source) || ch.editedVersions[comp.source] == comp.version
			mayLack := comp.stale() || mayHaveCachedCopy
			return written && mayLack
		}
		return ch.upgradeFailed && slices.ContainsFunc(w.c.compare(w.live(), w.c.actualView(w)), ofRelease)
	}
	blocksRelease := func(comp comparison) bool {
		awaited := comp.p.revision != w.argo.stable || w.argo.phase != pausedAtCanary
		return !comp.p.ready && awaited
	}
	failed := w.argo.phase == aborted || w.spec.id.imageMissing || slices.ContainsFunc(w.staleReads(), blocksRelease)
	return w.isArgoRollout() && failed && slices.ContainsFunc(w.staleReads(), w.belongsToRelease)
}

// belongsToRelease reports whether a change came no later than the quiet period after the release of a Rollout began.
func (w *workload) belongsToRelease(comp comparison) bool {
	return !comp.at.After(w.deployedAt.Add(defaultQuiet + tolerance))
}

// awaitsPromotion reports whether a Rollout is paused, and its promotion is going to deliver all that its Pods lack. That wait comes from
// the Rollout's own steps, and not from KICK.
func (w *workload) awaitsPromotion() bool {
	r := w.c.objects.request(w.key)
	later := func(comp comparison) bool { return !w.belongsToRelease(comp) }
	reported := r != nil && reasonOf(&r.Status) == v1alpha1.ReasonReleaseInProgress
	return reported && w.argo.phase == pausedAtCanary && !slices.ContainsFunc(w.staleReads(), later)
}
