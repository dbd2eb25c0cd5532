package generator

import (
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/test/histories/runner"
)

// This file has what goes wrong with the managers.

func (g *Generator) startManager(t *rapid.T) func() {
	skew := millis(t, "skew", 0, 0, 0, 0, 301, -301, 1703, -1703, 2707, -2707, 3600123, -3600123, 86400123)
	return func() { g.c.StartManager(g.latency, skew) }
}

// replaceManager kills a manager now or before one of its next writes. Its successor comes before the API server forgets old versions.
func (g *Generator) replaceManager(t *rapid.T) func() {
	writes := rapid.IntRange(0, 4).Draw(t, "writes")
	down := millis(t, "down", 0, 3000, 45000)
	start := g.startManager(t)
	return func() {
		if len(g.c.Managers) == 0 {
			return
		}
		leader := g.c.Managers[0]
		die := func() {
			leader.Stop()
			g.c.After(down, start)
		}
		if leader.BeforeWrite = runner.AtCall(writes, die); writes == 0 {
			die()
		}
	}
}

func (g *Generator) toggleSecondLeader(t *rapid.T) func() {
	start := g.startManager(t)
	return func() {
		if len(g.c.Managers) > 1 {
			g.c.Managers[0].Stop()
		} else {
			start()
		}
	}
}

func (g *Generator) slowCall(t *rapid.T) func() {
	writes := rapid.IntRange(1, 4).Draw(t, "writes")
	return func() {
		for _, leader := range g.c.Managers {
			leader.BeforeWrite = runner.AtCall(writes, func() { leader.Stall(g.outage) })
		}
	}
}

func (g *Generator) breakWatches(*rapid.T) func() {
	return func() {
		for _, leader := range g.c.Managers {
			leader.BreakWatches(g.outage)
		}
	}
}

func (g *Generator) denyRestarts(t *rapid.T) func() {
	denies := oneIn(t, "deny", 6)
	return func() { g.c.DeniesRestarts = denies }
}
