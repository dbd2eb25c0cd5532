package histories

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"pgregory.net/rapid"

	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
)

// This file has what users and their tools do to sources.

// writeCleanly writes new values in a second of their own, so that the write has a timestamp.
func (g *generator) writeCleanly(name sourceref.Source, edit func(map[string]string)) {
	history := g.c.history[name]
	g.c.advance(max(0, history[len(history)-1].at.Truncate(time.Second).Add(time.Second).Sub(g.c.now)))
	if current := g.c.sources[name]; current != nil && !g.c.second().After(current.written()) {
		g.c.advance(time.Second)
	}
	data := g.c.previousContent(name, 0)
	edit(data)
	g.c.write(name, data)
}

// rotate changes one key. The value may be bad, or the write may drop another key, until the next rotation of the source.
func (g *generator) rotate(t *rapid.T) func() {
	name := g.source(t)
	key := oneOf(t, "key", "a", "b", "c")
	flaw := noDefect
	if oneIn(t, "bad value", 12) {
		flaw = oneOf(t, "flaw", crashes, exits, staysNotReady)
	}
	dropsKey := oneIn(t, "drops a key", 16) && key != "a"
	manager := oneOf(t, "field manager", firstManager, firstManager, "operator", "kubectl")
	return func() {
		g.c.fieldManager = manager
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
func (g *generator) repair(data map[string]string) {
	for _, key := range []string{"a", "b", "c"} {
		if data[key] == "" || hasDefect(use{key: key}.partOf(data)) {
			maps.Copy(data, g.newContent(key))
		}
	}
}

// injectHazard makes a write that may leave no timestamp, or that a container may see before KICK does.
func (g *generator) injectHazard(t *rapid.T) func() {
	name := g.source(t)
	how := oneOf(t, "hazard", "revert", "remove a key", "recreate", "any time")
	return func() {
		data := g.c.previousContent(name, 0)
		switch how {
		case "revert":
			data = g.c.previousContent(name, 1)
		case "remove a key":
			delete(data, "b")
		case "recreate":
			g.c.remove(name)
		default:
			maps.Copy(data, g.newContent("a"))
		}
		g.c.write(name, data)
		g.trace.hazard(name)
	}
}

func (g *generator) annotateSource(t *rapid.T) func() {
	name := g.source(t)
	byOwner := rapid.Bool().Draw(t, "by the owner")
	return func() {
		if g.c.sources[name] != nil { // Helm may be replacing a hook.
			g.c.annotate(name, byOwner)
		}
	}
}

// revoke runs a strict wait for the value that the key a of a Secret has now. The cluster goes on between the checks, and during them.
func (g *generator) revoke(t *rapid.T) func() {
	in := g.workload(t).key.namespace()
	name := copyIn(in, db)
	form := oneOf(t, "form", "by value", "by time", "plain")
	return func() {
		g.c.advance(2 * time.Second)
		value := g.newContent("a")["a"]
		options := map[string]wait.Options{
			"by value": {Expected: scan.Expected{"a": credential.Value(value)}},
			"by time":  {Strict: true, Since: g.c.now, Keys: []string{"a"}},
			"plain":    {Strict: true},
		}[form]
		g.writeCleanly(name, func(data map[string]string) { g.repair(data); data["a"] = value })
		ctx, giveUp := context.WithCancel(quietCtx)
		defer giveUp()
		options.StartedAt = g.c.now
		options.Sleep = func(context.Context, time.Duration) bool {
			if g.c.advance(time.Second + g.c.now.Sub(options.StartedAt)/2); g.c.now.Sub(options.StartedAt) > 3*time.Minute {
				giveUp()
			}
			return true
		}
		var out strings.Builder
		session := g.c.pluginSession(&out)
		session.Client = pluginClient{c: g.c, afterPodList: func() { g.c.advance(300 * time.Millisecond) }}
		err := wait.ForSource(ctx, session, scan.Query{In: connection.SingleNamespace(in), Source: db}, options)
		g.c.logf("the wait for %s ends: %s%v", name, out.String(), err)
		g.trace.printed(fmt.Sprint(out.String(), err))
		if err == nil {
			g.trace.Revocations = append(g.trace.Revocations,
				judge.Revocation{At: g.c.now, Source: name.String(), Key: "a", New: value, All: append(g.trace.all(), g.c.jobStates()...)})
		}
	}
}
