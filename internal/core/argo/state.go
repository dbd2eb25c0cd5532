package argo

import (
	"cmp"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// maxClockSkew is how far in the future restartAt may be and still count as started. KICK's own value can be a little ahead of any clock.
const maxClockSkew = 5 * time.Second

var notObservedMessage = textutil.JoinParts("the Argo Rollouts controller has not observed the current spec yet",
	"if it is running, check whether two PodDisruptionBudgets select the same Pod, which stalls it until you remove one of them or "+
		"spec.restartAt")

// Traits are the properties of an Argo Rollout that shared rules depend on.
var Traits = rollout.Traits{
	RestartsByEviction: true, SchedulesRestarts: true, ProgressFromPods: true, HasReleases: true, SupportsWorkloadRef: true,
}

// State returns the state according to the status. The status says nothing about Pods: status.restartedAt may be set before the last
// old Pod is gone, or long after.
func (r *Rollout) State() rollout.State {
	desired, available := r.replicaCounts()
	state := rollout.State{
		Traits: Traits, Replicas: ptr.Deref(r.Spec.Replicas, 1), Available: available > 0, MinReadySeconds: r.Spec.MinReadySeconds,
		MinAvailable: max(0, desired-r.maxUnavailable()), Missing: max(0, desired-available),
	}
	if active := r.Status.BlueGreen.ActiveSelector; active != "" && r.Spec.Strategy.BlueGreen != nil {
		if set := r.replicaSet(active); set != nil {
			state.ActiveReplicaSet = set.Name
		}
	}
	state.Progress = rollout.Progress{Updated: desired, Available: available}
	restartPending := r.Stamp() != "" && !r.restartFinished()
	state.Complete = state.Missing == 0 && !restartPending
	switch {
	case r.ObservedGeneration() < r.Generation:
		state.ReleaseInProgress = true
		state.Message = notObservedMessage
	case r.releaseInProgress():
		state.ReleaseInProgress = true
		state.Message = "a release of the Rollout is in progress, and has to finish or pause first"
	}
	return state
}

// StateFromPods returns the state according to the Pods. The state is complete once no active Pod is older than restartAt, and all Pods are
// available.
func (r *Rollout) StateFromPods(pods []rollout.Pod, now time.Time) rollout.State {
	state := r.State()
	cutoff := parseSeconds(r.Spec.RestartAt)
	if IsFutureRestart(r.Spec.RestartAt, now) {
		cutoff = time.Time{} // A future restart replaces no Pod yet.
	}
	var old []string
	state.EvictsBefore = cutoff
	state.Progress = rollout.Progress{}
	ready := int32(0)
	for _, pod := range activePods(pods) {
		up := int32(0)
		if pod.Ready {
			up = 1
		}
		ready += up
		if pod.CreatedAt.Before(cutoff) {
			old = append(old, pod.Name)
		} else {
			state.Progress.Updated++
			state.Progress.Available += up
		}
	}
	desired, _ := r.replicaCounts()
	state.Progress.Remaining = int32(len(old))
	state.Missing = max(state.Missing, desired-state.Progress.Available)
	state.Complete = len(old) == 0 && state.Missing == 0
	switch {
	case len(old) > 0 && r.restartFinished():
		state.Failed = true
		state.EvictsBefore = time.Time{}
		state.Message = "Argo Rollouts reports the restart as done, but has not replaced " + textutil.JoinShort(old)
	case state.Complete, r.ObservedGeneration() < r.Generation:
	case len(old) > 0:
		state.Message = fmt.Sprintf("%s still to be evicted, and %d of %d Pods are ready", textutil.Plural(len(old), "Pod is",
			"Pods are"), ready, desired)
	default:
		state.Message = fmt.Sprintf("%d of %d Pods are available", desired-state.Missing, desired)
	}
	return state
}

// Revision returns the revision of the Pods that remain after the restart in a state. None of these Pods is older than the restart.
func (r *Rollout) Revision(state rollout.State) *rollout.Revision {
	revision := &rollout.Revision{Name: r.Name + "-" + r.Status.CurrentPodHash, CreatedAt: state.EvictsBefore, ByEviction: true}
	if !state.EvictsBefore.IsZero() {
		revision.Name = "restartAt=" + r.Stamp()
	}
	return revision
}

// IsFutureRestart reports whether a value of restartAt asks for a restart in the future.
func IsFutureRestart(restartAt string, now time.Time) bool {
	return parseSeconds(restartAt).After(now.Add(maxClockSkew))
}

// NextStamp returns the value of restartAt that replaces every Pod from before a change. The controller keeps the Pods that were created in
// that same second, so the current time would not be enough. The controller also ignores a value that it has already handled, so the result
// is later than the previous stamps.
func NextStamp(change, now time.Time, previous ...string) string {
	// The clock of a user who requests a restart may be minutes ahead. The API server's clock, which dates the Pods, may be a little ahead.
	change = timeutil.Earliest(change, now.Add(maxClockSkew/2))
	for _, stamp := range previous {
		if at := parseSeconds(stamp); at.After(change) && !at.After(now.Add(maxClockSkew)) {
			change = at
		}
	}
	return change.UTC().Truncate(time.Second).Add(time.Second).Format(time.RFC3339)
}

// restartFinished reports whether the controller has stopped working on restartAt.
func (r *Rollout) restartFinished() bool {
	return parseSeconds(r.Spec.RestartAt).Equal(parseSeconds(r.Status.RestartedAt))
}

// releaseInProgress reports whether a release is progressing, and neither paused nor aborted. A pause or an abort can last for days.
func (r *Rollout) releaseInProgress() bool {
	paused := r.Spec.Paused || len(r.Status.PauseConditions) > 0
	return !paused && r.promotable()
}

// replicaCounts says how many Pods should run in all ReplicaSets together, and how many are available.
func (r *Rollout) replicaCounts() (desired, available int32) {
	for i := range r.ReplicaSets {
		desired += desiredReplicas(&r.ReplicaSets[i])
		available += r.ReplicaSets[i].Status.AvailableReplicas
	}
	return max(desired, ptr.Deref(r.Spec.Replicas, 1)), available
}

// maxUnavailable is how many Pods may be unavailable during a restart. It is at least one, whatever the strategy says.
func (r *Rollout) maxUnavailable() int32 {
	strategy := cmp.Or(r.Spec.Strategy.Canary, r.Spec.Strategy.BlueGreen, &Strategy{})
	limit := intstr.ValueOrDefault(strategy.MaxUnavailable, intstr.FromString("25%"))
	pods, _ := intstr.GetScaledValueFromIntOrPercent(limit, int(ptr.Deref(r.Spec.Replicas, 1)), false)
	return max(1, int32(pods))
}

// activePods returns the Pods that are neither finished nor terminating.
func activePods(pods []rollout.Pod) (active []*rollout.Pod) {
	for i := range pods {
		if pod := &pods[i]; pod.Active() {
			active = append(active, pod)
		}
	}
	return active
}
