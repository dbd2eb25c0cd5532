package progress

import (
	"cmp"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// nodeSample is how many nodes a decision reads, unless their answers call for more.
const nodeSample = 16

// NodesToRead names the next nodes that Readiness and PodBlockingRecreate need, none once further answers would change nothing. A rollout
// whose Pods just start and stop needs none. The status is nil without a request.
//
// The mark of the node controller can stay on a Pod after its node is back. So the nodes of marked Pods come first, and once a node is
// found to be down, the other marks are believed, until only they stand between a restart and its success.
func (r *Rollout) NodesToRead(status *v1alpha1.KickRequestStatus) []string {
	status = cmp.Or(status, &v1alpha1.KickRequestStatus{})
	search := r.searchNodes(status.CurrentRollout)
	awaitsResult := status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseFailed
	if awaitsResult && search.unexplained == 0 && !r.hasPodToReplace() {
		search.marked = append(search.marked, search.believed...)
	}
	if !r.needsMoreNodes(search) {
		return nil
	}
	names := slices.Concat(search.marked, search.others)
	batch := max(nodeSample, len(r.Nodes.ByName)/2) // Each call looks at every Pod.
	return names[:min(len(names), batch)]
}

// nodeSearch is the state of the search for nodes that explain Pods.
type nodeSearch struct {
	// marked and others are the unread nodes of Pods with and without the mark.
	marked, others []string
	// believed are the unread nodes of marked Pods once a node is found to be down.
	believed  []string
	foundDown bool
	// unexplained counts the Pods whose nodes were read, and that neither those nodes nor the record of the restart can excuse.
	unexplained int
}

func (r *Rollout) searchNodes(restart *v1alpha1.Rollout) nodeSearch {
	search := nodeSearch{foundDown: len(r.Nodes.NotReady()) > 0}
	var added, downBefore int
	if restart != nil && restart.Before != nil {
		added = int(r.State.Replicas - restart.Before.Replicas)
		downBefore = len(restart.Before.Unready)
	}
	for i := range r.Pods {
		pod := &r.Pods[i]
		switch node, read := r.Nodes.ByName[nodeName(pod)]; {
		case !r.mayHaveLostNode(pod) && !r.mayHaveNewNode(pod, restart) && !r.mayBlockRecreate(pod):
		case !read && pod.NodeLostAt.IsZero():
			search.others = append(search.others, nodeName(pod))
		case !read && !search.foundDown:
			search.marked = append(search.marked, nodeName(pod))
		case !read:
			search.believed = append(search.believed, nodeName(pod))
		case r.isExplainedBy(node, pod, restart):
		case added > 0 && !r.hasFailed(pod):
			added--
		case downBefore > 0:
			downBefore--
		default:
			search.unexplained++
		}
	}
	return search
}

func (r *Rollout) needsMoreNodes(search nodeSearch) bool {
	anyReady := slices.ContainsFunc(r.Pods, func(pod freshness.Pod) bool { return !pod.NotReady && !pod.Terminating() })
	decidesGate := r.Live || len(search.marked) > 0
	switch {
	case r.Nodes.Forbidden != "":
		return false
	case r.State.Recreates && decidesGate && !search.foundDown:
		return true // One dead node would leave the workload without Pods, and one old mark would block it, so a sample is not enough.
	case !anyReady: // No node excuses a Pod then. A few serve the record of a restart, the advice, and the check of a complete status.
		useful := r.Live || r.Diagnosed || r.State.Complete
		return useful && len(r.Nodes.ByName) < nodeSample
	default:
		return search.unexplained < nodeSample // The restart waits for these Pods, whatever the other nodes say.
	}
}

// hasPodToReplace reports whether a Pod of an older revision runs on a node that works.
func (r *Rollout) hasPodToReplace() bool {
	return slices.ContainsFunc(r.Pods, func(pod freshness.Pod) bool {
		return !pod.Terminating() && !r.isNew(&pod) && !r.NodeOf(&pod).NotReady
	})
}

// nodeUnknown reports whether a dead node may be why a Pod is down, and KICK could have read that node but has not.
func (r *Rollout) nodeUnknown(pod *freshness.Pod) bool {
	_, read := r.Nodes.ByName[nodeName(pod)]
	return !read && len(r.Nodes.ByName) >= nodeSample && r.mayHaveLostNode(pod)
}

// isExplainedBy reports whether a node may excuse its Pod.
func (r *Rollout) isExplainedBy(node rollout.Node, pod *freshness.Pod, restart *v1alpha1.Rollout) bool {
	joined := r.mayHaveNewNode(pod, restart) && node.CreatedAt.After(restart.StartedAt.Time) && !r.hasFailed(pod)
	return joined || node.NotReady
}

// mayHaveLostNode reports whether a Pod looks as it would on a node that is down. A crash is the Pod's own failure.
func (r *Rollout) mayHaveLostNode(pod *freshness.Pod) bool {
	switch {
	case pod.Node == "":
		return false
	case pod.Terminating():
		return pod.StableIdentity != "" && r.Now.After(pod.GracePeriodEnd) // A ReplicaSet does not wait for such a Pod.
	case !pod.NotReady, pod.Crashing:
		return false
	default:
		return r.Diagnosed || pod.Failing || !r.Now.Before(pod.ScheduledAt.Add(r.startupTime()))
	}
}

// mayHaveNewNode reports whether a restart would wait for a Pod of a DaemonSet, unless that Pod has come with its node.
func (r *Rollout) mayHaveNewNode(pod *freshness.Pod, restart *v1alpha1.Rollout) bool {
	if !isPerNode(pod) || pod.Crashing || restart == nil {
		return false
	}
	if restart.Soaking && restart.SoakingSince != nil && pod.CreatedAt.After(restart.SoakingSince.Time) {
		return true
	}
	delays := r.Diagnosed || pod.WaitsForNode
	return pod.NotReady && delays
}
