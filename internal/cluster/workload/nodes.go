package workload

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// A rollout that makes no progress may be waiting for a node that is not ready.
// +kubebuilder:rbac:groups="",resources=nodes,verbs=get

// Nodes reads nodes by name, apart from the known ones. A missing permission is no error.
func (i *Inspection) Nodes(ctx context.Context, names []string, known rollout.Nodes) (rollout.Nodes, error) {
	if i.namespaced {
		return rollout.Nodes{Forbidden: "KICK is limited to some namespaces and does not read nodes"}, nil
	}
	nodes := maps.Collect(maps.All(known.ByName))
	for _, name := range names {
		if _, isKnown := nodes[name]; isKnown {
			continue
		}
		var node corev1.Node
		switch err := i.live.Get(ctx, types.NamespacedName{Name: name}, &node); {
		case apierrors.IsForbidden(err):
			return rollout.Nodes{Forbidden: "the permission to get nodes is missing"}, nil
		case client.IgnoreNotFound(err) != nil:
			return known, fmt.Errorf("read node %s: %w", name, err)
		}
		nodes[name] = rollout.NodeOf(&node)
	}
	return rollout.Nodes{ByName: nodes}, nil
}
