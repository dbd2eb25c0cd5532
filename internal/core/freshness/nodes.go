package freshness

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// NodeOf returns the node of a Pod. If that node was not read, only the Pod can show that it is down.
func (s *Snapshot) NodeOf(pod *Pod) rollout.Node {
	if node, read := s.Nodes.ByName[pod.Node]; read {
		return node
	}
	return rollout.Node{NotReady: !pod.NodeLostAt.IsZero(), NotReadySince: pod.NodeLostAt}
}

// NotReadyNodes returns the sorted names of the nodes that are known to be down.
func (s *Snapshot) NotReadyNodes() []string {
	names := s.Nodes.NotReady()
	for i := range s.Pods {
		if pod := &s.Pods[i]; s.NodeOf(pod).NotReady {
			names = append(names, pod.Node)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
