package histories

import "pgregory.net/rapid"

// addNodeEvents lets nodes die and join. An autoscaler or a person ends each trouble within the hour.
func (g *generator) addNodeEvents(*rapid.T) { g.actions = append(g.actions, g.loseNode, g.joinNode) }

func (g *generator) loseNode(t *rapid.T) func() {
	length := millis(t, "down for", 20000, 200000, 400000, 2000000)
	return g.onContainer(t, func(p *pod, _ *container) {
		if !p.onLostNode() {
			p.w.loseNode(p.node)
			g.c.after(length, func() { p.w.replaceNode(p.node) })
		}
	})
}

func (g *generator) joinNode(t *rapid.T) func() {
	length := millis(t, "full for", 0, 0, 100000, 2000000)
	return func() {
		for _, w := range g.c.sortedWorkloads() {
			if w.isDaemonSet() && w.spec.replicas < 4 && len(w.pods) <= int(w.spec.replicas) {
				n := w.joinNode()
				n.full = true
				g.c.after(length, func() { w.makeRoom(n) })
			}
		}
	}
}
