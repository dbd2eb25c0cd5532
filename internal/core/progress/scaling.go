package progress

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
)

// maxAbsent bounds the work for a workload that asks for billions of Pods. Its restart does not end without them.
const maxAbsent = 10_000

// replica is a Pod that is not terminating, or a nameless Pod that is not ready in place of one that has yet to be created.
type replica struct {
	*freshness.Pod
	// added is true if the Pod came by scaling, and not in place of an old Pod.
	added bool
}

// replicas lists the Pods that the workload should run. Being one more than before the restart does not make a Pod an added one: if a
// workload is scaled during its rollout, the newest Pod still replaces an old one. So such a Pod also needs a sign of its own.
func (r *Rollout) replicas(restart Restart) (replicas []replica) {
	isSurplus := func() bool { return restart.Before != nil && len(replicas) >= int(restart.Before.Replicas) }
	pods := r.addedLast(restart)
	for i := range pods {
		pod := &pods[i]
		cameDuringSoak := !restart.SoakingSince.IsZero() && pod.CreatedAt.After(restart.SoakingSince)
		hasSign := hasOrdinal(pod) || pod.WaitsForNode || r.nodeJoinedAfter(pod, restart.StartedAt) || cameDuringSoak || restart.Succeeded
		replicas = append(replicas, replica{Pod: pod, added: isSurplus() && hasSign})
	}
	for range min(int(r.State.Replicas)-len(pods), maxAbsent) {
		replicas = append(replicas, replica{Pod: &freshness.Pod{NotReady: true}, added: isSurplus() && r.hasNoGap(pods)})
	}
	return replicas
}

// addedLast sorts the Pods that are not terminating, so that those are last which scaling has most likely added. The Pods of a ReplicaSet
// are alike, so it does not matter which of them has found no node.
func (r *Rollout) addedLast(restart Restart) []freshness.Pod {
	rank := func(pod *freshness.Pod) int {
		alikeWithoutNode := pod.StableIdentity == "" && pod.WaitsForNode
		if alikeWithoutNode || r.nodeJoinedAfter(pod, restart.StartedAt) {
			return 1
		}
		return 0
	}
	pods := slices.DeleteFunc(slices.Clone(r.Pods), func(pod freshness.Pod) bool { return pod.Terminating() })
	slices.SortStableFunc(pods, func(a, b freshness.Pod) int {
		if hasOrdinal(&a) {
			return byOrdinal(a, b)
		}
		return cmp.Or(cmp.Compare(rank(&a), rank(&b)), a.CreatedAt.Compare(b.CreatedAt))
	})
	return pods
}

// hasNoGap reports whether the Pods that do not exist belong behind some sorted Pods. Nothing shows which node of a DaemonSet lacks one.
func (r *Rollout) hasNoGap(pods []freshness.Pod) bool {
	if len(pods) == 0 {
		return false
	}
	last := &pods[len(pods)-1]
	if hasOrdinal(last) {
		return strings.HasSuffix(last.Name, "-"+strconv.Itoa(int(r.State.FirstOrdinal)+len(pods)-1))
	}
	return last.StableIdentity == ""
}

// nodeJoinedAfter reports whether a Pod of a DaemonSet is known to belong to a node that is newer than some time.
func (r *Rollout) nodeJoinedAfter(pod *freshness.Pod, at time.Time) bool {
	return r.PodSummary.NodeCreatedAt[pod.StableIdentity].After(at)
}

// hasOrdinal reports whether a Pod belongs to a StatefulSet.
func hasOrdinal(pod *freshness.Pod) bool { return pod.Name != "" && pod.StableIdentity == pod.Name }

func byOrdinal(a, b freshness.Pod) int {
	return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
}

// OnlyScalingUp reports whether the workload lacks Pods in the way that it does after scaling up.
func (r *Rollout) OnlyScalingUp() bool {
	inOrder := !r.State.ParallelPods || onlyHighestOrdinalsNotReady(r.Pods)
	return r.State.OnlyMissingPods && inOrder
}

func onlyHighestOrdinalsNotReady(pods []freshness.Pod) bool {
	ordered := slices.SortedFunc(slices.Values(pods), byOrdinal)
	first := slices.IndexFunc(ordered, func(pod freshness.Pod) bool { return pod.NotReady })
	return first < 0 || !slices.ContainsFunc(ordered[first:], func(pod freshness.Pod) bool { return !pod.NotReady })
}
