package histories

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// features lists what only some histories have. Each function prepares the cluster, and adds its actions.
func (g *generator) features() []func(*rapid.T) {
	return []func(*rapid.T){
		g.addTenants, g.addFlux, g.addHelm, g.addBudget, g.addStrategies, g.addJobs, g.addCopies, g.addWreck, g.addNodeEvents,
	}
}

// addTenants gives the namespaces policies of their own, and their users overrides that the cluster policy does not accept.
func (g *generator) addTenants(*rapid.T) {
	g.tenants = true
	g.fixed.OverrideRight = v1alpha1.OverrideInCluster
	g.actions = append(g.actions, g.writeTenantPolicy)
}

func (g *generator) addFlux(*rapid.T) {
	g.fixed.GitOps.Provider = v1alpha1.ProviderFlux
	g.actions = append(g.actions, func(t *rapid.T) func() {
		w := g.workload(t)
		state := oneOf(t, "state", fluxState{ready: "Unknown"}, fluxState{ready: "False"}, fluxState{ready: "True", suspended: true},
			fluxState{absent: true}, fluxState{ready: "True", remote: true})
		length := millis(t, "lasts", 1000, 40000, 2000000)
		return func() {
			g.c.setFluxState(w.key, state)
			g.c.after(length, func() { g.c.setFluxState(w.key, inSync) })
		}
	})
}

// addHelm installs the first namespace as a chart. If the policy waits for Flux, a HelmRelease runs its upgrades.
func (g *generator) addHelm(t *rapid.T) {
	owned := slices.DeleteFunc(g.c.sortedWorkloads(), func(w *workload) bool { return w.key.namespace() != namespace || w.isArgoRollout() })
	g.c.installChart(map[sourceref.Source]bool{db: oneIn(t, "Secret is a hook", 4), cfg: oneIn(t, "ConfigMap is a hook", 4)}, owned...)
	g.c.chart.underFlux = g.fixed.GitOps.Provider == v1alpha1.ProviderFlux
	g.addAction(2, g.upgrade)
}

// upgrade runs helm upgrade with new content, new images or both. A rollback is a revert, and so a hazard.
func (g *generator) upgrade(t *rapid.T) func() {
	ch := g.c.chart
	length := millis(t, "hook", 2000, 20000, 100000)
	u := upgrade{
		applyDelay: millis(t, "between", 0, 0, 1500, 8000), rollBack: g.hostile && rapid.Bool().Draw(t, "rollback on failure"),
		pre:  oneOf(t, "pre-hook", job{}, job{}, job{duration: length}, job{duration: length}, job{duration: length, fails: true}),
		post: oneOf(t, "post-hook", job{}, job{}, job{}, job{duration: length}, job{duration: length, fails: true}, job{awaitsKICK: true}),
	}
	u.wait = u.rollBack || rapid.Bool().Draw(t, "wait")
	u.rollbackFails = u.rollBack && oneIn(t, "rollback fails", 3)
	changes := oneOf(t, "sources", nil, chartSources[:1], chartSources)
	images := oneOf(t, "images", 0, 1, len(ch.workloads))
	return func() {
		g.c.advance(time.Second) // Each write of Helm gets a timestamp of its own.
		u.values = ch.currentValues()
		for _, name := range changes {
			u.content[name] = g.newContent("a", "b", "c")
		}
		for _, w := range ch.workloads[:min(images, len(ch.workloads))] {
			u.templates[w] = templateID{layout: w.spec.id.layout, image: w.spec.id.image + 1, neverRestarts: w.spec.id.neverRestarts}
		}
		for ch.upgrade(u); ch.busy; { // An edit in the meantime would be reverted by Helm.
			g.c.advance(5 * time.Second)
		}
	}
}

// addBudget lets one PodDisruptionBudget select all Pods, which limits the restarts to one.
func (g *generator) addBudget(*rapid.T) {
	g.c.hasPDB = len(g.namespaces) == 1
}

// addStrategies gives some workloads the strategy OnDelete or Recreate or a partition, and some StatefulSets their order.
func (g *generator) addStrategies(t *rapid.T) {
	for _, w := range g.c.sortedWorkloads() {
		w.parallel = w.key.kind != v1alpha1.StatefulSet || oneIn(t, "parallel", 2)
		onDelete := oneIn(t, "on delete", 2)
		w.updateSpec(func(s *workloadSpec) {
			s.onDelete = onDelete && slices.Contains([]v1alpha1.WorkloadKind{v1alpha1.StatefulSet, v1alpha1.DaemonSet}, w.key.kind)
			s.recreate = onDelete && w.key.kind == v1alpha1.Deployment
			if !onDelete && w.key.kind == v1alpha1.StatefulSet {
				s.partition = min(1, s.replicas-1)
			}
		})
		w.store()
	}
	g.addAction(2, g.followAdvice)
}

const wreckName = "forgotten"

// addWreck adds a forgotten Deployment whose image crashes. It would block a budget, and the upgrades of a chart that wait for it.
func (g *generator) addWreck(t *rapid.T) {
	if g.hasWreck = !g.c.hasPDB && g.c.chart == nil; g.hasWreck {
		spec := workloadSpec{replicas: 1, id: templateID{layout: oneOf(t, "shape", 0, 2, 5), imageCrashes: true}}
		g.c.create(v1alpha1.Deployment, wreckName, spec, fastTiming).parallel = true
	}
}

func (g *generator) addJobs(*rapid.T) {
	g.actions = append(g.actions, func(t *rapid.T) func() {
		in := oneOf(t, "namespace", g.namespaces...)
		length := millis(t, "runs", 20000, 200000, 2000000)
		return func() { g.c.runJob(in, length) }
	})
}

// addCopies has a tool copy new content to the Secret db of each namespace, with one canary for all copies.
func (g *generator) addCopies(t *rapid.T) {
	staged := oneIn(t, "canary namespace", 2) && g.hostile
	if staged {
		g.fixed.Restart.CanaryNamespaces = &metav1.LabelSelector{MatchLabels: map[string]string{"name": namespace}}
		g.trace.onPatch = g.noteDownFollower
	}
	g.fixed.Restart.SharedSources = []string{"secret/db"}
	g.c.kubeletLag = 0 // A canary would pass with old content. The trace has that hazard only for the canary's own copy.
	replicate := func(t *rapid.T) func() {
		order := rapid.Permutation(g.namespaces).Draw(t, "order")
		if staged { // The very first copy would get a canary of its own.
			order = g.namespaces
		}
		apart := millis(t, "apart", 0, 1200, 20000, 100000)
		content := g.newContent("a", "b", "c")
		content["a"] += string(oneOf(t, "flaw", noDefect, noDefect, noDefect, crashes, staysNotReady, exits))
		return func() {
			for _, in := range order {
				g.writeCleanly(copyIn(in, db), func(data map[string]string) { maps.Copy(data, content) })
				g.c.advance(apart)
			}
		}
	}
	g.addAction(3, replicate)
}

// noteDownFollower notes the hazard of canaryNamespaces: a workload elsewhere that is down does not wait for a blocked canary, and the
// canary does not wait for that workload.
func (g *generator) noteDownFollower(w *workload) {
	if w.key.namespace() != namespace && !slices.ContainsFunc(w.live(), func(p *pod) bool { return p.ready }) {
		g.trace.hazard(db)
	}
}
