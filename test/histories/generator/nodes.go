package generator

import (
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/test/histories/simulator"
)

// addNodeEvents lets nodes die and join. An autoscaler or a person ends each trouble within the hour.
func (g *Generator) addNodeEvents(*rapid.T) { g.actions = append(g.actions, g.loseNode, g.joinNode) }

func (g *Generator) loseNode(t *rapid.T) func() {
	length := millis(t, "down for", 20000, 200000, 400000, 2000000)
	return g.onContainer(t, func(p *simulator.Pod, _ *simulator.Container) {
		if !p.OnLostNode() {
			p.Workload.LoseNode(p.Node)
			g.c.After(length, func() { p.Workload.ReplaceNode(p.Node) })
		}
	})
}

func (g *Generator) joinNode(t *rapid.T) func() {
	length := millis(t, "full for", 0, 0, 100000, 2000000)
	return func() {
		for _, w := range g.c.SortedWorkloads() {
			if w.IsDaemonSet() && w.Spec.Replicas < 4 && len(w.Pods) <= int(w.Spec.Replicas) {
				n := w.JoinNode()
				n.Full = true
				g.c.After(length, func() { w.MakeRoom(n) })
			}
		}
	}
}
