package progress

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// nodesPerBatch is how many nodes are read before NodesToRead is asked again.
const nodesPerBatch = 16

// NodesToRead names the next nodes that Readiness and PodBlockingRecreate need, none once further answers would change nothing. A rollout
// whose Pods just start and stop needs none. The status is nil without a request.
//
// The mark of the node controller can stay on a Pod after its node is back. So the nodes of marked Pods come first, and once a node is
// found to be down, the other marks are believed.
func (r *Rollout) NodesToRead(status *v1alpha1.KickRequestStatus) []string {
	var restart *v1alpha1.Rollout
	if status != nil {
		restart = status.CurrentRollout
	}
	foundDown := len(r.Nodes.NotReady()) > 0
	var marked, others []string
	var unexplained int
	for i := range r.Pods {
		pod := &r.Pods[i]
		switch node, read := r.Nodes.ByName[nodeName(pod)]; {
		case !r.mayHaveLostNode(pod) && !r.mayHaveNewNode(pod, restart) && !r.mayBlockRecreate(pod):
		case read && r.isExplainedBy(node, pod, restart):
		case read:
			unexplained++
		case pod.NodeLostAt.IsZero():
			others = append(others, nodeName(pod))
		case !foundDown:
			marked = append(marked, nodeName(pod))
		}
	}
	if !r.needsMoreNodes(unexplained, restart) {
		return nil
	}
	names := slices.Concat(marked, others)
	return names[:min(len(names), nodesPerBatch)]
}

// needsMoreNodes takes the number of Pods whose nodes were read and explain nothing.
func (r *Rollout) needsMoreNodes(unexplained int, restart *v1alpha1.Rollout) bool {
	anyReady := slices.ContainsFunc(r.Pods, func(pod freshness.Pod) bool { return !pod.NotReady && !pod.Terminating() })
	switch {
	case r.Nodes.Forbidden != "":
		return false
	case r.Live && r.State.Recreates && len(r.Nodes.NotReady()) == 0:
		return true // One dead node would leave the workload without Pods, so a sample is not enough.
	case !anyReady: // No node excuses a Pod then. A few serve the record of a restart, the advice, and the check of a complete status.
		useful := r.Live || r.Diagnosed || r.State.Complete
		return useful && len(r.Nodes.ByName) < nodesPerBatch
	case restart != nil && restart.Before != nil:
		unexplained -= len(restart.Before.Unready)
	}
	return unexplained < nodesPerBatch // The restart waits for these Pods, whatever the other nodes say.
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
