package progress

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// A restart is responsible for the Pods that it replaces, but not for Pods that were down before it or that scaling has added since.

// maxNotReady limits the identities in a Health. The CRD states the limit too.
const maxNotReady = 64

// Health describes the workload before a restart. It is nil for a workload without replicas.
func (r *Rollout) Health() *v1alpha1.Health {
	state := r.State
	switch {
	case state.Replicas == 0:
		return nil
	case state.Missing == 0, state.Progress.Remaining > 0: // During a rollout, a Pod that is down may just be starting.
		return &v1alpha1.Health{Replicas: state.Replicas}
	}
	identities := []string{}
	absent := int(state.Replicas)
	for _, pod := range r.Pods {
		if !pod.Terminating() {
			absent--
		}
		if pod.NotReady {
			identities = append(identities, pod.StableIdentity)
		}
	}
	identities = append(identities, make([]string, max(0, absent))...)
	slices.Sort(identities)
	return &v1alpha1.Health{Replicas: state.Replicas, Unready: identities[:min(len(identities), maxNotReady)]}
}

// UnrelatedNotReadyPods names the missing Pods if a restart has replaced every Pod and is responsible for none of the missing ones. It is
// empty otherwise. The replacement of a Pod that was down before gets some time to become ready, since the restart may fix it.
func (r *Rollout) UnrelatedNotReadyPods(before *v1alpha1.Health) (names []string) {
	if before == nil || !r.replacedAllButSomeMissing() {
		return nil
	}
	pods := r.PodSummary
	added := int(max(0, r.State.Replicas-before.Replicas))
	if int(r.State.Missing) > added+len(before.Unready) {
		return nil
	}
	var downBefore []string
	if r.Failed() || !r.Now.Before(pods.ProgressedAt.Add(r.diagnoseAfter())) {
		downBefore = slices.Clone(before.Unready)
	}
	absent := max(0, int(r.State.Replicas-pods.Ready)-len(pods.Unready))
	identities := make([]string, absent)
	for _, pod := range pods.Unready {
		identities = append(identities, pod.Identity)
		names = append(names, pod.Pod)
	}
	if absent > 0 {
		names = append(names, fmt.Sprintf("%d not created", absent))
	}
	newlyDown := len(identities)
	for _, identity := range identities {
		if i := slices.Index(downBefore, identity); i >= 0 {
			downBefore = slices.Delete(downBefore, i, i+1)
			newlyDown--
		}
	}
	if newlyDown > added {
		return nil
	}
	return names
}

func (r *Rollout) replacedAllButSomeMissing() bool {
	someMissing := r.State.OnlyMissingPods && r.State.Missing != 0
	replacedAll := !r.PodSummary.HasOldPods && r.PodSummary.Ready != 0
	return someMissing && replacedAll
}

// OnlyScalingUp reports whether the workload lacks Pods in the way that it does after scaling up.
func (r *Rollout) OnlyScalingUp() bool {
	inOrder := !r.State.ParallelPods || onlyHighestOrdinalsNotReady(r.Pods)
	return r.State.OnlyMissingPods && inOrder
}

func onlyHighestOrdinalsNotReady(pods []freshness.Pod) bool {
	ordered := slices.SortedFunc(slices.Values(pods), func(a, b freshness.Pod) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	first := slices.IndexFunc(ordered, func(pod freshness.Pod) bool { return pod.NotReady })
	return first < 0 || !slices.ContainsFunc(ordered[first:], func(pod freshness.Pod) bool { return !pod.NotReady })
}
