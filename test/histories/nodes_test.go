package histories

import (
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// evictionDelay is how long a Pod tolerates an unreachable node, unless it belongs to a DaemonSet.
const evictionDelay = 5 * time.Minute

// node runs the Pods of one workload that have one ordinal.
type node struct {
	name             string
	joinedAt, lostAt time.Time
	// down is true once the node is unreachable and tainted. Its containers may still run. full is true while no further Pod fits.
	down, full bool
}

func (n *node) object() *corev1.Node {
	ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue}
	if n.down {
		ready.Status = corev1.ConditionUnknown
		ready.LastTransitionTime = inSeconds(n.lostAt)
	}
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: n.name, CreationTimestamp: inSeconds(n.joinedAt)},
		Status:     corev1.NodeStatus{Conditions: []corev1.NodeCondition{ready}},
	}
}

// affinity is how the DaemonSet controller ties a Pod to the node.
func (n *node) affinity() *corev1.Affinity {
	byName := corev1.NodeSelectorRequirement{Key: metav1.ObjectNameField, Operator: corev1.NodeSelectorOpIn, Values: []string{n.name}}
	terms := []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{byName}}}
	return &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms}}}
}

func (w *workload) isDaemonSet() bool { return w.key.kind == v1alpha1.DaemonSet }

// nodeFor returns the node for the next Pod with an ordinal. Unless a node has joined for that ordinal, it is as old as the cluster.
func (w *workload) nodeFor(ordinal int) *node {
	if n := w.nodes[ordinal]; n != nil {
		return n
	}
	return w.addNode(ordinal, startTime)
}

func (w *workload) addNode(ordinal int, joinedAt time.Time) *node {
	w.c.nodeCount++
	n := &node{name: fmt.Sprintf("node-%03d", w.c.nodeCount), joinedAt: joinedAt}
	w.c.nodes[n.name] = n
	w.nodes[ordinal] = n
	return n
}

// joinNode gives a DaemonSet one more node.
func (w *workload) joinNode() *node {
	n := w.addNode(int(w.spec.replicas), w.c.now)
	w.c.logf("%s joins", n.name)
	w.scaleTo(w.spec.replicas + 1)
	return n
}

// loseNode does what the node controller does about an unreachable node. The status of the containers stays as it was.
func (w *workload) loseNode(n *node) {
	w.c.logf("%s is down", n.name)
	n.down = true
	n.lostAt = w.c.now
	if !w.isDaemonSet() { // The scheduler chooses other nodes.
		maps.DeleteFunc(w.nodes, func(_ int, other *node) bool { return other == n })
	}
	for _, p := range w.podsOn(n) {
		p.readyWhenLost = p.ready
		p.setReady(false)
		switch {
		case w.isDaemonSet():
		case p.scheduledAt.IsZero():
			p.node = w.nodeFor(p.ordinal)
		default:
			w.c.after(evictionDelay, p.evict)
		}
	}
	w.resync()
}

// replaceNode deletes a node with its Pods, and lets a new one join in its place.
func (w *workload) replaceNode(n *node) {
	w.c.logf("%s is replaced", n.name)
	delete(w.c.nodes, n.name)
	for ordinal, other := range w.nodes {
		if other == n {
			w.addNode(ordinal, w.c.now)
		}
	}
	for _, p := range w.podsOn(n) {
		w.deletePod(p)
		p.remove()
	}
	w.resync()
}

// makeRoom lets the scheduler place the Pods that wait for a full node.
func (w *workload) makeRoom(n *node) {
	w.c.logf("%s has room", n.name)
	n.full = false
	for _, p := range w.podsOn(n) {
		p.after(w.timing.schedule, p.bind)
	}
}

func (w *workload) podsOn(n *node) []*pod {
	return slices.DeleteFunc(slices.Clone(w.pods), func(p *pod) bool { return p.node != n })
}

// taintedNodes counts the nodes that a DaemonSet selects and does not count, because they are down.
func (w *workload) taintedNodes() (count int32) {
	for ordinal, n := range w.nodes {
		if n.down && ordinal < int(w.spec.replicas) {
			count++
		}
	}
	return count
}

func (p *pod) onLostNode() bool { return p.node.down }

// evict deletes the Pod, as anybody but its controller does.
func (p *pod) evict() {
	p.w.deletePod(p)
	p.w.resync()
}
