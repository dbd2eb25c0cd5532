package progress

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/kick-dev/kick/internal/core/freshness"
)

// maxAbsent bounds the work for a workload that asks for billions of Pods. Its restart does not end without them.
const maxAbsent = 10_000

// replica is one of the Pods that a workload should run. A nameless Pod stands for one that has yet to be created.
type replica struct {
	*freshness.Pod
	// added is true if the Pod came by scaling, and not in place of an old Pod.
	added bool
	// lostNode is true if the Pod is down because its node is.
	lostNode bool
}

func (p replica) ready() bool { return !p.NotReady && !p.Terminating() }

// listReplicas sets the replicas, and how many the workload wants. Being one more than before the restart does not make a Pod an added one:
// if a workload is scaled during its rollout, the newest Pod still replaces an old one. So such a Pod also needs a sign of its own.
//
// For example, a StatefulSet had 2 Pods before the restart, and is scaled to 4. TestListReplicasByExample plays this:
//
//	db-0, db-1   not added: they replace the 2 earlier Pods
//	db-2         added: it is beyond those 2, and its sign is its ordinal
//	(nameless)   added: it stands for db-3, because no lower ordinal is missing
//
// A DaemonSet's status moves a node that is down from desiredNumberScheduled to numberMisscheduled, so wanted adds such nodes again.
//
// Sources: updateStatefulSet and updateDaemonSetStatus in
// https://github.com/kubernetes/kubernetes/blob/v1.34.5/pkg/controller/statefulset/stateful_set_control.go
// https://github.com/kubernetes/kubernetes/blob/v1.34.5/pkg/controller/daemon/daemon_controller.go
func (r *Readiness) listReplicas() {
	restart := r.restart
	var surged int // A Deployment's old Pod on a lost node stands beside its replacement, so the two are one replica.
	isSurplus := func() bool { return restart.Before != nil && len(r.replicas)-surged >= int(restart.Before.Replicas) }
	pods := r.addedLast()
	var lostNodes int32
	for _, pod := range pods {
		hasSign := hasOrdinal(pod) || r.mayLackRoomByScaling(pod) || r.cameAfterReplacements(pod) || restart.Succeeded
		scaledUp := isSurplus() && hasSign
		next := replica{Pod: pod, added: scaledUp || r.hasNewNode(pod), lostNode: r.hasLostNode(pod)}
		if next.lostNode {
			lostNodes++
		}
		if next.lostNode && r.rollout.State.Surges && !r.rollout.isNew(pod) {
			surged++
		}
		r.replicas = append(r.replicas, next)
	}
	r.wanted = r.rollout.State.Replicas + min(lostNodes, r.rollout.State.Misscheduled)
	for range min(int(r.wanted)-len(pods), maxAbsent) {
		r.replicas = append(r.replicas, replica{Pod: &freshness.Pod{NotReady: true}, added: isSurplus() && r.hasNoGap(pods)})
	}
}

// addedLast sorts the Pods that are replicas, so that those are last which scaling has most likely added. The Pods of a ReplicaSet are
// alike, so it does not matter which of them has found no node.
func (r *Readiness) addedLast() (pods []*freshness.Pod) {
	rank := func(pod *freshness.Pod) int {
		alikeWithoutNode := pod.StableIdentity == "" && pod.WaitsForNode
		if alikeWithoutNode || r.hasNewNode(pod) {
			return 1
		}
		return 0
	}
	for i := range r.rollout.Pods {
		if pod := &r.rollout.Pods[i]; !pod.Terminating() || r.cannotBeReplaced(pod) {
			pods = append(pods, pod)
		}
	}
	slices.SortStableFunc(pods, func(a, b *freshness.Pod) int {
		if hasOrdinal(a) {
			return cmp.Compare(ordinalOf(a), ordinalOf(b))
		}
		return cmp.Or(cmp.Compare(rank(a), rank(b)), a.CreatedAt.Compare(b.CreatedAt))
	})
	return pods
}

// mayLackRoomByScaling is false for the Pod of a DaemonSet whose node is known to be older than the restart. That Pod may well replace one.
func (r *Readiness) mayLackRoomByScaling(pod *freshness.Pod) bool {
	nodeIsKnown := isPerNode(pod) && !r.rollout.Nodes.ByName[nodeName(pod)].CreatedAt.IsZero()
	return pod.WaitsForNode && !nodeIsKnown
}

// cameAfterReplacements reports whether a Pod was created during a soak that began with every replacement ready. With OnDelete, the soak
// begins before the replacements exist. And if a crash ends a Pod, the newest Pod may stand in the place of that one.
func (r *Readiness) cameAfterReplacements(pod *freshness.Pod) bool {
	cameDuringSoak := !r.restart.SoakingSince.IsZero() && pod.CreatedAt.After(r.restart.SoakingSince)
	return cameDuringSoak && !r.rollout.State.OnDelete && !pod.HidesCrashes
}

// cannotBeReplaced reports whether a terminating Pod keeps its name or its node from a replacement, because that node is down.
func (r *Readiness) cannotBeReplaced(pod *freshness.Pod) bool {
	state := &r.rollout.State
	scaledDown := hasOrdinal(pod) && ordinalOf(pod) >= int(state.FirstOrdinal+state.Replicas)
	return pod.StableIdentity != "" && !scaledDown && r.hasLostNode(pod)
}

// hasNoGap reports whether the Pods that do not exist belong behind some sorted Pods. Nothing shows which node of a DaemonSet lacks one.
func (r *Readiness) hasNoGap(pods []*freshness.Pod) bool {
	if len(pods) == 0 {
		return false
	}
	last := pods[len(pods)-1]
	if hasOrdinal(last) {
		return ordinalOf(last) == int(r.rollout.State.FirstOrdinal)+len(pods)-1
	}
	return last.StableIdentity == ""
}

// hasOrdinal reports whether a Pod belongs to a StatefulSet.
func hasOrdinal(pod *freshness.Pod) bool { return pod.Name != "" && pod.StableIdentity == pod.Name }

func ordinalOf(pod *freshness.Pod) int {
	ordinal, _ := strconv.Atoi(pod.Name[strings.LastIndex(pod.Name, "-")+1:]) // The controller chooses the name.
	return ordinal
}
