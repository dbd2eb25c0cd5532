package argo

import (
	"cmp"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/words"
)

// imminent is how far ahead restartAt may lie to count as begun. KICK's own value can be a little ahead of any clock.
const imminent = 5 * time.Second

const unobserved = "the Argo Rollouts controller has not observed the current spec yet; if it is running, check whether two " +
	"PodDisruptionBudgets select the same Pod, which stalls it until you remove one of them or spec.restartAt"

// State is the state as far as the status shows it. That proves nothing about Pods: status.restartedAt may come before the last old Pod
// is gone, or long after.
func (r *Rollout) State() rollout.State {
	desired, available := r.counts()
	state := rollout.State{
		Evicts: true, Replicas: ptr.Deref(r.Spec.Replicas, 1), Available: available > 0,
		Keeps: max(0, desired-r.allowance()), Missing: max(0, desired-available),
	}
	state.Progress = rollout.Progress{Replaced: desired, Available: available}
	state.Complete = state.Missing == 0 && (r.Stamp() == "" || r.restarted())
	switch {
	case r.Observed() < r.Generation:
		state.Releasing, state.Message = true, unobserved
	case r.releasing():
		state.Releasing, state.Message = true, "a release of the Rollout is in progress, and has to finish or pause first"
	}
	return state
}

// StateWith is the state that the Pods of the Rollout prove. It is complete once no Pod stays that is older than restartAt, and all
// Pods are available.
func (r *Rollout) StateWith(pods []corev1.Pod, now time.Time) rollout.State {
	state, bound := r.State(), second(r.Spec.RestartAt)
	if Scheduled(r.Spec.RestartAt, now) {
		bound = time.Time{} // That restart delivers nothing yet.
	}
	var old []string
	state.EvictsBefore, state.Progress = bound, rollout.Progress{}
	ready := int32(0)
	for _, pod := range staying(pods) {
		up := int32(0)
		if rollout.Ready(pod) {
			up = 1
		}
		if ready += up; pod.CreationTimestamp.Time.Before(bound) {
			old = append(old, pod.Name)
		} else {
			state.Progress.Replaced, state.Progress.Available = state.Progress.Replaced+1, state.Progress.Available+up
		}
	}
	desired, _ := r.counts()
	state.Progress.Remaining, state.Missing = int32(len(old)), max(state.Missing, desired-state.Progress.Available)
	switch state.Complete = len(old) == 0 && state.Missing == 0; {
	case len(old) > 0 && r.restarted():
		state.Failed, state.EvictsBefore = true, time.Time{}
		state.Message = "Argo Rollouts reports the restart as done, but has not replaced " + words.Some(old)
	case state.Complete, r.Observed() < r.Generation:
	case len(old) > 0:
		state.Message = fmt.Sprintf("%s still to be evicted, and %d of %d Pods are ready", words.Count(len(old), "Pod is",
			"Pods are"), ready, desired)
	default:
		state.Message = fmt.Sprintf("%d of %d Pods are available", desired-state.Missing, desired)
	}
	return state
}

// Revision stands for the Pods that the restart in a state leaves. All of them are as young as the restart.
func (r *Rollout) Revision(state rollout.State) *rollout.Revision {
	revision := &rollout.Revision{Name: r.Name + "-" + r.Status.CurrentPodHash, CreatedAt: state.EvictsBefore, ByEviction: true}
	if !state.EvictsBefore.IsZero() {
		revision.Name = "restartAt=" + r.Stamp()
	}
	return revision
}

// Scheduled reports whether a value of restartAt asks for a restart in the future.
func Scheduled(restartAt string, now time.Time) bool {
	return second(restartAt).After(now.Add(imminent))
}

// NextStamp is the value of restartAt that replaces every Pod from before a change. The controller spares the Pods of that very second,
// so the present time would not do. It also ignores a value that it has worked off, so the result is later than the former stamps.
func NextStamp(change, now time.Time, former ...string) string {
	limit := now.Add(imminent / 2)
	if change.After(limit) {
		change = now // The person who asked has a clock that is ahead.
	}
	for _, stamp := range former {
		if at := second(stamp); at.After(change) && !at.After(now.Add(imminent)) {
			change = at
		}
	}
	return change.UTC().Truncate(time.Second).Add(time.Second).Format(time.RFC3339)
}

// restarted reports whether the controller has stopped working on restartAt.
func (r *Rollout) restarted() bool {
	return second(r.Spec.RestartAt).Equal(second(r.Status.RestartedAt))
}

// releasing reports whether a release moves by itself. A pause or an abort can last for days.
func (r *Rollout) releasing() bool {
	rests := r.Spec.Paused || len(r.Status.PauseConditions) > 0 || r.Status.Abort || r.Status.Phase == "Degraded"
	return !rests && r.Status.CurrentPodHash != r.Status.StableRS
}

// counts says how many Pods should run in all ReplicaSets together, and how many are available.
func (r *Rollout) counts() (desired, available int32) {
	for i := range r.ReplicaSets {
		desired, available = desired+wanted(&r.ReplicaSets[i]), available+r.ReplicaSets[i].Status.AvailableReplicas
	}
	return max(desired, ptr.Deref(r.Spec.Replicas, 1)), available
}

// allowance is how many Pods may be unavailable during a restart. It is at least one, whatever the strategy says.
func (r *Rollout) allowance() int32 {
	strategy := cmp.Or(r.Spec.Strategy.Canary, r.Spec.Strategy.BlueGreen, &Strategy{})
	limit := intstr.ValueOrDefault(strategy.MaxUnavailable, intstr.FromString("25%"))
	pods, _ := intstr.GetScaledValueFromIntOrPercent(limit, int(ptr.Deref(r.Spec.Replicas, 1)), false)
	return max(1, int32(pods))
}

// staying returns the Pods that have neither ended nor begun to shut down.
func staying(pods []corev1.Pod) (stay []*corev1.Pod) {
	for i := range pods {
		if pod := &pods[i]; pod.DeletionTimestamp == nil && !rollout.Finished(pod) {
			stay = append(stay, pod)
		}
	}
	return stay
}
