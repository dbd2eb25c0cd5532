package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// A rollout that makes no progress may be waiting for a node that is not ready.
// +kubebuilder:rbac:groups="",resources=nodes,verbs=get

// SummarizePods finds out what the rollout of the current revision waits for. It reads the nodes of the Pods that are not ready.
func (i *Inspection) SummarizePods(ctx context.Context, current *rollout.Revision) (rollout.PodSummary, error) {
	nodes, forbidden, err := i.readNodes(ctx, rollout.NodesWithUnreadyPods(i.Pods))
	notReady := map[string]bool{}
	for name, node := range nodes {
		notReady[name] = !slices.ContainsFunc(node.Status.Conditions, showsReady)
	}
	found := i.workload.RolloutState().SummarizePods(i.Pods, current, notReady)
	found.NodesForbidden = forbidden
	found.NodeCreatedAt = map[string]time.Time{}
	for name, node := range nodes {
		found.NodeCreatedAt[name] = node.CreationTimestamp.Time
	}
	return found, err
}

// readNodes reads nodes by name. A node that is gone is empty. If KICK has no permission to read nodes, forbidden says why.
func (i *Inspection) readNodes(ctx context.Context, names []string) (nodes map[string]*corev1.Node, forbidden string, err error) {
	nodes = map[string]*corev1.Node{}
	for _, name := range names {
		if i.namespaced {
			return nil, "KICK is limited to some namespaces and does not read nodes", nil
		}
		nodes[name] = &corev1.Node{}
		err = client.IgnoreNotFound(i.live.Get(ctx, types.NamespacedName{Name: name}, nodes[name]))
		if apierrors.IsForbidden(err) {
			return nil, "the permission to get nodes is missing", nil
		}
		if err != nil {
			return nil, "", fmt.Errorf("read node %s: %w", name, err)
		}
	}
	return nodes, "", nil
}

func showsReady(c corev1.NodeCondition) bool {
	return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
}
