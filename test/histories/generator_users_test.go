package histories

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
)

// This file has what users and their tools do in the histories for the judge.

// writeCleanly writes new values in a second of their own, so that the write has a timestamp.
func (g *generator) writeCleanly(name sourceref.Source, edit func(map[string]string)) {
	history := g.c.history[name]
	g.c.advance(max(0, history[len(history)-1].at.Truncate(time.Second).Add(time.Second).Sub(g.c.now)))
	if current := g.c.sources[name]; current != nil && !g.c.second().After(current.written) {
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
	flaw := oneOf(t, "flaw", noDefect, noDefect, noDefect, noDefect, noDefect, noDefect, noDefect, crashes, exits)
	dropsKey := oneIn(t, "drops a key", 12) && key != "a"
	return func() {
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
		if data[key] == "" || hasDefect(selectKeys(data, []string{key})) {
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
	return func() { g.c.annotate(name, byOwner) }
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
			if g.c.advance(time.Second + g.c.now.Sub(options.StartedAt)/2); g.c.now.Sub(options.StartedAt) > 5*time.Minute {
				giveUp()
			}
			return true
		}
		var out strings.Builder
		session := g.c.pluginSession(&out)
		session.Client = pluginClient{c: g.c, afterPodList: func() { g.c.advance(300 * time.Millisecond) }}
		err := wait.ForSource(ctx, session, scan.Query{In: connection.SingleNamespace(in), Source: db}, options)
		g.oracle.logf("the wait for %s ends: %s%v", name, out.String(), err)
		g.trace.printed(fmt.Sprint(out.String(), err))
		if err == nil {
			g.trace.Revocations = append(g.trace.Revocations,
				judge.Revocation{At: g.c.now, Source: name.String(), Key: "a", New: value, All: g.trace.all()})
		}
	}
}

func (g *generator) deploy(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		g.trace.act(w, judge.Deployed)
		w.updateSpec(func(s *workloadSpec) { s.id.image++ })
	}
}

func (g *generator) deployBetweenWrites(t *rapid.T) func() {
	writes := rapid.IntRange(1, 3).Draw(t, "writes")
	event := oneOf(t, "event", g.deploy, g.togglePause)(t)
	return func() {
		for _, leader := range g.c.managers {
			leader.beforeWrite = atCall(writes, event)
		}
	}
}

func (g *generator) togglePause(t *rapid.T) func() {
	w := g.workload(t)
	return func() { g.setPaused(w, !w.spec.paused && w.key.kind == v1alpha1.Deployment) }
}

func (g *generator) setPaused(w *workload, paused bool) {
	if paused {
		g.trace.act(w, judge.Paused)
	}
	w.updateSpec(func(s *workloadSpec) { s.paused = paused })
}

func (g *generator) askForRestart(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		g.trace.act(w, judge.AskedForRestart)
		w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(g.c.now), RequestedBy: "alice"})
	}
}

func (g *generator) undoRestart(t *rapid.T) func() {
	w := g.workload(t)
	rarely := oneIn(t, "undo", 3)
	return func() {
		if rarely && w.spec.id.stamp != "" {
			g.trace.act(w, judge.RemovedStamp)
			w.updateSpec(func(s *workloadSpec) { s.id.stamp = "" })
		}
	}
}

// dropRequest deletes a request. Under a policy with canaries that is a hazard, because the request has the result of the canary.
func (g *generator) dropRequest(t *rapid.T) func() {
	w := g.workload(t)
	return func() {
		if g.policy.Restart.Canary > 0 {
			if !g.hostile {
				return
			}
			for _, name := range w.layoutOf(w.spec.id).sources() {
				g.trace.hazard(name)
			}
		}
		g.oracle.logf("the request of %s is deleted", w.key)
		g.trace.act(w, judge.DeletedRequest)
		g.c.deleteObject(requestAddress(w.key))
	}
}

// halfHourZone shifts an hourly window to where it is closed in UTC.
const halfHourZone, openMinutes = "Asia/Kolkata", 20

// writePolicy writes the only policy. Its delays are often the defaults.
func (g *generator) writePolicy(t *rapid.T) func() {
	spec := v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}}
	noted := judge.Policy{Suspended: oneIn(t, "suspend", 6), DryRun: oneIn(t, "dry run", 12), Soak: 15 * time.Second}
	spec.Suspend = noted.Suspended
	spec.DryRun = noted.DryRun
	spec.Restart.Downtime = v1alpha1.DowntimeAccept
	spec.Restart.CanarySoak = &v1alpha1.Duration{Duration: noted.Soak}
	if oneIn(t, "default delays", 2) { // The model's API server applies no defaults.
		spec.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		spec.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
		spec.Restart.MinInterval = &v1alpha1.Duration{Duration: 30 * time.Second}
	}
	if oneIn(t, "window", 5) {
		spec.Schedule.Windows = []v1alpha1.Window{
			{Kind: v1alpha1.WindowAllow, Cron: "0 * * * *", Duration: fmt.Sprint(openMinutes, "m"), TimeZone: halfHourZone},
		}
		noted.Zone = must(time.LoadLocation(halfHourZone))
		noted.OpenMinutes = openMinutes
	}
	spec.Restart.MaxConcurrent = g.maxConcurrent
	if g.ordered && oneIn(t, "canary", 2) {
		noted.Canary = true
		spec.Restart.Canary = 1
	}
	return func() { g.applyPolicy(spec, noted) }
}

func (g *generator) applyPolicy(spec v1alpha1.ClusterKickPolicySpec, noted judge.Policy) {
	noted.At = g.c.now
	g.policy = spec
	g.trace.Policies = append(g.trace.Policies, noted)
	g.c.setClusterPolicy("all", spec)
}
