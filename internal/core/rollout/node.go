package rollout

import (
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Nodes holds the nodes that KICK has read. Any other node counts as old as the cluster, and as ready unless its Pod shows otherwise.
type Nodes struct {
	ByName map[string]Node
	// Forbidden says why KICK may not read nodes. It is empty if KICK may, or has needed none.
	Forbidden string
}

// Node is what a node says about the Pods on it.
type Node struct {
	CreatedAt time.Time
	NotReady  bool
	// NotReadySince is zero if the node is ready, or does not say.
	NotReadySince time.Time
}

// NodeOf reads a node. An empty object stands for a node that is gone.
func NodeOf(object *corev1.Node) Node {
	node := Node{CreatedAt: object.CreationTimestamp.Time, NotReady: true}
	for _, condition := range object.Status.Conditions {
		switch {
		case condition.Type != corev1.NodeReady:
		case condition.Status == corev1.ConditionTrue:
			node.NotReady = false
		default:
			node.NotReadySince = condition.LastTransitionTime.Time
		}
	}
	return node
}

// NotReady returns the sorted names of the nodes that are not ready.
func (n Nodes) NotReady() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(n.ByName)), func(name string) bool { return !n.ByName[name].NotReady })
}
