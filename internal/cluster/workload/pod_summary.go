package workload

import (
	"context"
	"fmt"
	"slices"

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
	notReady, forbidden, err := i.notReadyNodes(ctx, rollout.NodesWithUnreadyPods(i.Pods))
	found := i.workload.RolloutState().SummarizePods(i.Pods, current, notReady)
	found.NodesForbidden = forbidden
	return found, err
}

// notReadyNodes reports which of the nodes are not ready. If KICK has no permission to read nodes, forbidden says why.
func (i *Inspection) notReadyNodes(ctx context.Context, names []string) (notReady map[string]bool, forbidden string, err error) {
	notReady = map[string]bool{}
	for _, name := range names {
		if i.namespaced {
			return nil, "KICK is limited to some namespaces and does not read nodes", nil
		}
		notReady[name], err = i.isNodeNotReady(ctx, name)
		if apierrors.IsForbidden(err) {
			return nil, "the permission to get nodes is missing", nil
		}
		if err != nil {
			return nil, "", err
		}
	}
	return notReady, "", nil
}

// isNodeNotReady reports whether a node is not ready, or gone.
func (i *Inspection) isNodeNotReady(ctx context.Context, name string) (bool, error) {
	node := &corev1.Node{}
	if err := client.IgnoreNotFound(i.live.Get(ctx, types.NamespacedName{Name: name}, node)); err != nil {
		return false, fmt.Errorf("read node %s: %w", name, err)
	}
	ready := func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	}
	return !slices.ContainsFunc(node.Status.Conditions, ready), nil
}
