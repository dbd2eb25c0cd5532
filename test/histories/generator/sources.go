package generator

import (
	"maps"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// This file has what users and their tools do to sources.

// writeCleanly writes new values in a second of their own, so that the write has a timestamp.
func (g *Generator) writeCleanly(name sourceref.Source, edit func(map[string]string)) {
	g.c.Advance(max(0, g.c.ChangedAt(name).Truncate(time.Second).Add(time.Second).Sub(g.c.Now)))
	if current := g.c.Sources[name]; current != nil && !g.c.Second().After(current.Written()) {
		g.c.Advance(time.Second)
	}
	data := g.c.PreviousContent(name, 0)
	edit(data)
	g.c.Write(name, data)
}

// rotate changes one key. The value may be bad, or the write may drop another key, until the next rotation of the source.
func (g *Generator) rotate(t *rapid.T) func() {
	name := g.source(t)
	key := oneOf(t, "key", "a", "b", "c")
	flaw := simulator.NoDefect
	if oneIn(t, "bad value", 12) {
		flaw = oneOf(t, "flaw", simulator.Crashes, simulator.Exits, simulator.StaysNotReady)
	}
	dropsKey := oneIn(t, "drops a key", 16) && key != "a"
	manager := oneOf(t, "field manager", simulator.FirstManager, simulator.FirstManager, "operator", "kubectl")
	return func() {
		g.c.FieldManager = manager
		g.writeCleanly(name, func(data map[string]string) {
			g.repair(data)
			data[key] = g.newContent(key)[key] + string(flaw)
			if dropsKey {
				delete(data, "a")
			}
		})
	}
}

// repair replaces bad and missing values by new ones.
func (g *Generator) repair(data map[string]string) {
	for _, key := range []string{"a", "b", "c"} {
		if data[key] == "" || simulator.HasDefect(map[string]string{key: data[key]}) {
			maps.Copy(data, g.newContent(key))
		}
	}
}

// injectHazard makes a write that may leave no timestamp, or that a container may see before KICK does.
func (g *Generator) injectHazard(t *rapid.T) func() {
	name := g.source(t)
	how := oneOf(t, "hazard", "revert", "remove a key", "recreate", "any time")
	return func() {
		data := g.c.PreviousContent(name, 0)
		switch how {
		case "revert":
			data = g.c.PreviousContent(name, 1)
		case "remove a key":
			delete(data, "b")
		case "recreate":
			g.c.Remove(name)
		default:
			maps.Copy(data, g.newContent("a"))
		}
		g.c.Write(name, data)
		g.trace.Hazard(name)
	}
}

func (g *Generator) annotateSource(t *rapid.T) func() {
	name := g.source(t)
	byOwner := rapid.Bool().Draw(t, "by the owner")
	return func() {
		if g.c.Sources[name] != nil { // Helm may be replacing a hook.
			g.c.Annotate(name, byOwner)
		}
	}
}
