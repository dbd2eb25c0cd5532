package simulator

import (
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// EvictionDelay is how long a Pod tolerates an unreachable node, unless it belongs to a DaemonSet.
const EvictionDelay = 5 * time.Minute

// Node runs the Pods of one workload that have one ordinal.
type Node struct {
	Name             string
	JoinedAt, lostAt time.Time
	// Down is true once the node is unreachable and tainted. Its containers may still run. Full is true while no further Pod fits.
	Down, Full bool
}

func (n *Node) object() *corev1.Node {
	ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue}
	if n.Down {
		ready.Status = corev1.ConditionUnknown
		ready.LastTransitionTime = InSeconds(n.lostAt)
	}
	return &corev1.Node{
		Name: n.Name, CreationTimestamp: InSeconds(n.JoinedAt),
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{ready}},
	}
}

// affinity is how the DaemonSet controller ties a Pod to the node.
func (n *Node) affinity() *corev1.Affinity {
	byName := corev1.NodeSelectorRequirement{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{n.Name}}
	terms := []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{byName}}}
	required := &corev1.NodeSelector{NodeSelectorTerms: terms}
	return &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: required}}
}

// IsDaemonSet reports whether the workload is a DaemonSet.
func (w *Workload) IsDaemonSet() bool { return w.Key.Kind == v1alpha1.DaemonSet }

// NodeFor returns the node for the next Pod with an ordinal. Unless a node has joined for that ordinal, it is as old as the cluster.
func (w *Workload) NodeFor(ordinal int) *Node {
	if n := w.nodes[ordinal]; n != nil {
		return n
	}
	return w.AddNode(ordinal, StartTime)
}

// AddNode creates the node for the next Pod with an ordinal.
func (w *Workload) AddNode(ordinal int, joinedAt time.Time) *Node {
	w.Cluster.nodeCount++
	n := &Node{Name: fmt.Sprintf("node-%03d", w.Cluster.nodeCount), JoinedAt: joinedAt}
	w.Cluster.Nodes[n.Name] = n
	w.nodes[ordinal] = n
	return n
}

// JoinNode gives a DaemonSet one more node.
func (w *Workload) JoinNode() *Node {
	n := w.AddNode(int(w.Spec.Replicas), w.Cluster.Now)
	w.Cluster.Logf("%s joins", n.Name)
	w.ScaleTo(w.Spec.Replicas + 1)
	return n
}

// LoseNode does what the node controller does about an unreachable node. The status of the containers stays as it was.
func (w *Workload) LoseNode(n *Node) {
	w.Cluster.Logf("%s is down", n.Name)
	n.Down = true
	n.lostAt = w.Cluster.Now
	if !w.IsDaemonSet() { // The scheduler chooses other nodes.
		maps.DeleteFunc(w.nodes, func(_ int, other *Node) bool { return other == n })
	}
	for _, p := range w.podsOn(n) {
		p.readyWhenLost = p.Ready
		p.SetReady(false)
		switch {
		case w.IsDaemonSet():
		case p.ScheduledAt.IsZero():
			p.Node = w.NodeFor(p.Ordinal)
		default:
			w.Cluster.After(EvictionDelay, p.Evict)
		}
	}
	w.Resync()
}

// ReplaceNode deletes a node with its Pods, and lets a new one join in its place.
func (w *Workload) ReplaceNode(n *Node) {
	w.Cluster.Logf("%s is replaced", n.Name)
	delete(w.Cluster.Nodes, n.Name)
	for ordinal, other := range w.nodes {
		if other == n {
			w.AddNode(ordinal, w.Cluster.Now)
		}
	}
	for _, p := range w.podsOn(n) {
		w.DeletePod(p)
		p.remove()
	}
	w.Resync()
}

// MakeRoom lets the scheduler place the Pods that wait for a full node.
func (w *Workload) MakeRoom(n *Node) {
	w.Cluster.Logf("%s has room", n.Name)
	n.Full = false
	for _, p := range w.podsOn(n) {
		p.after(w.Timing.Schedule, p.bind)
	}
}

func (w *Workload) podsOn(n *Node) []*Pod {
	return slices.DeleteFunc(slices.Clone(w.Pods), func(p *Pod) bool { return p.Node != n })
}

// taintedNodes counts the nodes that a DaemonSet selects and does not count, because they are down.
func (w *Workload) taintedNodes() (count int32) {
	for ordinal, n := range w.nodes {
		if n.Down && ordinal < int(w.Spec.Replicas) {
			count++
		}
	}
	return count
}

// OnLostNode reports whether the Pod's node is unreachable.
func (p *Pod) OnLostNode() bool { return p.Node.Down }

// Evict deletes the Pod, as anybody but its controller does.
func (p *Pod) Evict() {
	p.Workload.DeletePod(p)
	p.Workload.Resync()
}
