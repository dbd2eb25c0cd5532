package progress

import (
	"cmp"
	"slices"

	"github.com/kick-dev/kick/internal/core/freshness"
)

// OnlyScalingUp reports whether the workload lacks Pods in the way that it does after scaling up.
func (r *Rollout) OnlyScalingUp() bool {
	inOrder := !r.State.ParallelPods || onlyHighestOrdinalsNotReady(r.Pods)
	return r.State.OnlyMissingPods && inOrder
}

func onlyHighestOrdinalsNotReady(pods []freshness.Pod) bool {
	ordered := slices.SortedFunc(slices.Values(pods), func(a, b freshness.Pod) int { return cmp.Compare(ordinalOf(&a), ordinalOf(&b)) })
	first := slices.IndexFunc(ordered, func(pod freshness.Pod) bool { return pod.NotReady })
	return first < 0 || !slices.ContainsFunc(ordered[first:], func(pod freshness.Pod) bool { return !pod.NotReady })
}
