package progress

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Restart is what is on record of the restart against which the Pods are checked. With the zero value, every Pod counts.
type Restart struct {
	// Before describes the workload before the restart, nil if unknown.
	Before    *v1alpha1.Health
	StartedAt time.Time
	// Progress is the stored progress, nil for none.
	Progress *v1alpha1.Progress
	// SoakingSince is since when a canary has been soaking without a fault, zero if it has not.
	SoakingSince time.Time
	// OwesSoak is true until a canary has finished its soak. Succeeded is true once the restart has that result.
	OwesSoak, Succeeded bool
	// NotReadyNodes names the nodes that are not ready, if the rollout would be complete without them.
	NotReadyNodes []string
}

// Reason says why a Pod that is not ready does or does not count against a restart. Messages show its text.
type Reason string

// These reasons count against the restart.
const (
	// Failing: the Pod has read its sources, and crashes or does not become ready.
	Failing Reason = "failing"
	// Starting: the Pod may have taken the place of a healthy one, and has yet to show that it works.
	Starting Reason = "starting"
	// MayRecover: the Pod was down before, and gets some time, because the restart may fix it.
	MayRecover Reason = "starting after being down"
)

// These reasons do not.
const (
	NodeNotReady   Reason = "on a node that is not ready"
	AddedByScaling Reason = "added by scaling"
	DownBefore     Reason = "already down before the restart"
	// Turnover: the Pod is starting where nodes or Pods come and go all the time.
	Turnover Reason = "created after the restart"
)

// Counts reports whether the restart has to wait for a Pod with this reason.
func (r Reason) Counts() bool {
	return !slices.Contains([]Reason{NodeNotReady, AddedByScaling, DownBefore, Turnover}, r)
}

// UnreadyPod is a Pod that is not ready. Its Name is empty if it has not been created.
type UnreadyPod struct {
	Name   string
	Reason Reason
}

// UnreadyPods are the Pods that a workload lacks. Those that do not exist come last.
type UnreadyPods []UnreadyPod

// Counting keeps the Pods that count against the restart.
func (u UnreadyPods) Counting() UnreadyPods {
	return slices.DeleteFunc(slices.Clone(u), func(pod UnreadyPod) bool { return !pod.Reason.Counts() })
}

// AnyFailing reports whether one of the Pods has the reason Failing.
func (u UnreadyPods) AnyFailing() bool {
	return slices.ContainsFunc(u, func(pod UnreadyPod) bool { return pod.Reason == Failing })
}

func (u UnreadyPods) has(pod *freshness.Pod) bool {
	return pod.NotReady && slices.ContainsFunc(u, func(unready UnreadyPod) bool { return unready.Name == pod.Name })
}

// Descriptions names each Pod with its reason, for a message.
func (u UnreadyPods) Descriptions() (descriptions []string) {
	for _, pod := range u {
		descriptions = append(descriptions, fmt.Sprintf("%s (%s)", cmp.Or(pod.Name, "a Pod that does not exist yet"), pod.Reason))
	}
	return descriptions
}

// Unready gives each Pod that is not ready its reason. A Pod counts against the restart unless there is evidence about that very Pod.
// Scaling excuses no Pod that has failed, because an added Pod runs the same content as the others.
func (r *Rollout) Unready(restart Restart) (unready UnreadyPods) {
	before := r.unreadyBefore(restart.Before)
	isTurnover := r.turnover(restart)
	for _, pod := range r.replicas(restart) {
		if !pod.NotReady {
			continue
		}
		reason := Starting
		switch failed := r.hasFailed(pod.Pod); {
		case slices.Contains(restart.NotReadyNodes, pod.Node):
			reason = NodeNotReady
		case pod.added && !failed:
			reason = AddedByScaling
		case before.claim(pod.Pod):
			reason = r.afterBeingDown(pod.Pod)
		case failed:
			reason = Failing
		}
		if reason.Counts() && isTurnover(pod.Pod) {
			reason = Turnover
		}
		unready = append(unready, UnreadyPod{Name: pod.Name, Reason: reason})
	}
	return unready
}

// afterBeingDown is the reason of a Pod whose predecessor was not ready either.
func (r *Rollout) afterBeingDown(pod *freshness.Pod) Reason {
	lastStep := timeutil.Latest(r.PodSummary.ProgressedAt, pod.CreatedAt)
	if r.Now.Before(lastStep.Add(r.diagnoseAfter())) && !r.Failed() {
		return MayRecover
	}
	return DownBefore
}

// CompleteWithout reports whether an incomplete rollout has replaced every Pod, and lacks only Pods that do not count against it.
func (r *Rollout) CompleteWithout(unready UnreadyPods) bool {
	replacedAll := r.State.OnlyMissingPods && !r.PodSummary.HasOldPods && r.PodSummary.Ready != 0
	// The status also misses the Pods that have not been ready for minReadySeconds.
	explained := r.State.Missing > 0 && int(r.State.Missing) <= len(unready)
	return replacedAll && explained && len(unready.Counting()) == 0
}
