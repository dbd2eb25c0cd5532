package progress

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Restart is what is on record of the restart against which the Pods are checked. With the zero value, only a node excuses a Pod.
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
	// RecordedNodes were not ready when the request ended. They are set only for a user who may not read nodes.
	RecordedNodes []string
}

// Readiness says what the Pods that are not ready mean for one restart. A rolling update, OnDelete and a canary's soak all ask it which
// Pods to wait for, and which raise an alarm.
type Readiness struct {
	// Unready are all Pods that the workload lacks, and Counting those that the restart has to wait for.
	Unready, Counting UnreadyPods

	rollout  *Rollout
	restart  Restart
	replicas []replica
	// wanted is the workload's number of replicas, plus the nodes that a DaemonSet has stopped counting because they are down.
	wanted int32
}

// Readiness gives each Pod that is not ready its reason. A Pod counts against the restart unless there is evidence about that very Pod.
// While no Pod is ready, nothing shows that the content works, so all Pods count.
func (r *Rollout) Readiness(restart Restart) *Readiness {
	if r.replacesPodsSince(restart.SoakingSince) {
		restart.SoakingSince = time.Time{}
	}
	readiness := &Readiness{rollout: r, restart: restart}
	readiness.listReplicas()
	before := readiness.predecessors()
	turnover := readiness.turnover()
	for _, pod := range readiness.replicas {
		if pod.ready() {
			continue
		}
		reason := readiness.reasonOf(pod, before)
		if !reason.excuses() && turnover.explains(pod.Pod) {
			reason = Turnover
		}
		readiness.Unready = append(readiness.Unready, UnreadyPod{Pod: pod.Pod, Reason: reason})
	}
	readiness.Counting = readiness.Unready.where(func(pod UnreadyPod) bool { return !pod.Reason.excuses() || !readiness.AnyReady() })
	return readiness
}

// reasonOf lets scaling excuse no Pod that has failed, because an added Pod runs the same content as the others.
func (r *Readiness) reasonOf(pod replica, before predecessors) Reason {
	switch failed := r.rollout.hasFailed(pod.Pod); {
	case pod.lostNode:
		return NodeNotReady
	case pod.added && !failed:
		return AddedByScaling
	case before.claim(pod.Pod):
		return r.afterBeingDown(pod.Pod)
	case failed:
		return Failing
	default:
		return Starting
	}
}

// afterBeingDown is the reason of a Pod whose predecessor was not ready either. It has a while to recover after the last step of the
// rollout. With OnDelete, the other Pods are replaced at any time, so only its own creation counts.
func (r *Readiness) afterBeingDown(pod *freshness.Pod) Reason {
	lastStep := pod.CreatedAt
	if !r.rollout.State.OnDelete {
		lastStep = timeutil.Latest(lastStep, r.rollout.PodSummary.ProgressedAt)
	}
	if r.rollout.Now.Before(lastStep.Add(r.rollout.diagnoseAfter())) && !r.rollout.Failed() {
		return MayRecover
	}
	return DownBefore
}

// AnyReady reports whether some Pod is ready.
func (r *Readiness) AnyReady() bool { return len(r.Unready) < len(r.replicas) }

// RolloutDone reports whether the rollout has replaced every Pod that it can, and lacks only Pods that do not count against it. With
// OnDelete, a rollout is done before any Pod is replaced.
//
// For example, a Deployment wants 3 Pods, of which one crashed before the restart. Now all 3 are new, and a minute later one still
// crashes. The status never becomes complete, but it has no old Pod (replacedAll), misses only as many Pods as are unready (explained), and
// the crashing Pod is excused as DownBefore: the rollout is done. If the status missed 2 Pods, a ready one would still owe its
// minReadySeconds. TestRolloutDoneByExample plays this, and a DaemonSet whose complete status hides a failure.
//
// Sources: calculateStatus and updateDaemonSetStatus in
// https://github.com/kubernetes/kubernetes/blob/v1.34.5/pkg/controller/deployment/sync.go
// https://github.com/kubernetes/kubernetes/blob/v1.34.5/pkg/controller/daemon/daemon_controller.go
func (r *Readiness) RolloutDone() bool {
	state := &r.rollout.State
	if state.Complete {
		// The status of a DaemonSet leaves out the nodes that are down, even if their Pods had failed before, or are its only ones.
		hidesFailure := slices.ContainsFunc(r.Counting, func(pod UnreadyPod) bool {
			return !r.AnyReady() || r.hadFailedBy(pod.Pod, r.rollout.Now)
		})
		return state.OnDelete || state.Misscheduled == 0 || !hidesFailure
	}
	awaitsReplacement := func(pod replica) bool { return pod.Name != "" && !pod.lostNode && !r.rollout.isNew(pod.Pod) }
	statusAgrees := state.OnlyMissingPods || len(r.Unready.NotReadyNodes()) > 0 // It goes on counting an old Pod on such a node.
	replacedAll := statusAgrees && !slices.ContainsFunc(r.replicas, awaitsReplacement)
	// The status also misses the Pods that have not been ready for minReadySeconds.
	unreadyInStatus := len(r.Unready) - int(r.wanted-state.Replicas)
	explained := state.Missing > 0 && int(state.Missing) <= unreadyInStatus
	return replacedAll && explained && len(r.Counting) == 0
}

// LacksReadyPods reports whether any Pod is unready, terminating or absent, whatever the workload's status says.
func (r *Rollout) LacksReadyPods() bool {
	down := func(pod freshness.Pod) bool { return pod.NotReady || pod.Terminating() }
	return len(r.Pods) < int(r.State.Replicas) || slices.ContainsFunc(r.Pods, down)
}
