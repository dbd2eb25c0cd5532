package generator

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// features lists what only some histories have. Each function prepares the cluster, and adds its actions.
func (g *Generator) features() []func(*rapid.T) {
	return []func(*rapid.T){
		g.addTenants, g.addFlux, g.addHelm, g.addBudget, g.addStrategies, g.addJobs, g.addCopies, g.addWreck, g.addNodeEvents,
		g.addPodSecurity,
	}
}

// addTenants gives the namespaces policies of their own, and their users overrides that the cluster policy does not accept.
func (g *Generator) addTenants(*rapid.T) {
	g.tenants = true
	g.fixed.OverrideRight = v1alpha1.OverrideInCluster
	g.actions = append(g.actions, g.writeTenantPolicy)
}

func (g *Generator) addFlux(*rapid.T) {
	g.fixed.GitOps.Provider = v1alpha1.ProviderFlux
	g.actions = append(g.actions, func(t *rapid.T) func() {
		w := g.workload(t)
		state := oneOf(t, "state", []simulator.FluxState{
			{Ready: "Unknown"}, {Ready: "False"}, {Ready: "True", Suspended: true}, {Absent: true}, {Ready: "True", Remote: true},
		}...)
		length := millis(t, "lasts", 1000, 40000, 2000000)
		return func() {
			g.c.SetFluxState(w.Key, state)
			g.c.After(length, func() { g.c.SetFluxState(w.Key, simulator.InSync) })
		}
	})
}

// addHelm installs the first namespace as a chart. If the policy waits for Flux, a HelmRelease runs its upgrades.
func (g *Generator) addHelm(t *rapid.T) {
	owned := slices.DeleteFunc(g.c.SortedWorkloads(), func(w *simulator.Workload) bool {
		return w.Key.Namespace() != simulator.Namespace || w.IsArgoRollout()
	})
	hooks := map[sourceref.Source]bool{simulator.DB: oneIn(t, "Secret is a hook", 4), simulator.Config: oneIn(t, "ConfigMap is a hook", 4)}
	g.c.InstallChart(hooks, owned...)
	g.c.Chart.UnderFlux = g.fixed.GitOps.Provider == v1alpha1.ProviderFlux
	g.addAction(2, g.upgrade)
}

// upgrade runs helm upgrade with new content, new images or both. A rollback is a revert, and so a hazard.
func (g *Generator) upgrade(t *rapid.T) func() {
	ch := g.c.Chart
	length := millis(t, "hook", 2000, 20000, 100000)
	passes := simulator.Job{Duration: length}
	fails := simulator.Job{Duration: length, Fails: true}
	u := simulator.Upgrade{
		ApplyDelay: millis(t, "between", 0, 0, 1500, 8000), RollBack: g.hostile && rapid.Bool().Draw(t, "rollback on failure"),
		Pre:  oneOf(t, "pre-hook", []simulator.Job{{}, {}, passes, passes, fails}...),
		Post: oneOf(t, "post-hook", []simulator.Job{{}, {}, {}, passes, fails, {AwaitsKICK: true}}...),
	}
	u.Wait = u.RollBack || rapid.Bool().Draw(t, "wait")
	u.RollbackFails = u.RollBack && oneIn(t, "rollback fails", 3)
	changes := oneOf(t, "sources", nil, simulator.ChartSources[:1], simulator.ChartSources)
	images := oneOf(t, "images", 0, 1, len(ch.Workloads))
	return func() {
		g.c.Advance(time.Second) // Each write of Helm gets a timestamp of its own.
		u.Values = ch.CurrentValues()
		for _, name := range changes {
			u.Content[name] = g.newContent("a", "b", "c")
		}
		for _, w := range ch.Workloads[:min(images, len(ch.Workloads))] {
			id := w.Spec.ID
			u.Templates[w] = simulator.TemplateID{Layout: id.Layout, Image: id.Image + 1, NeverRestarts: id.NeverRestarts}
		}
		for ch.Upgrade(u); ch.Busy; { // An edit in the meantime would be reverted by Helm.
			g.c.Advance(5 * time.Second)
			g.askPlugin()
		}
	}
}

// addBudget lets one PodDisruptionBudget select all Pods, which limits the restarts to one.
func (g *Generator) addBudget(*rapid.T) {
	g.c.HasPDB = len(g.namespaces) == 1
	g.c.RoleBudget = g.extraDraws.IntN(2) == 0
}

// addPodSecurity lets a namespace enforce, for a while, a level that its Pods do not meet.
func (g *Generator) addPodSecurity(*rapid.T) {
	g.actions = append(g.actions, func(t *rapid.T) func() {
		in := oneOf(t, "namespace", g.namespaces...)
		length := millis(t, "lasts", 1000, 40000, 600000)
		return func() {
			g.c.EnforcePodSecurity(in, true)
			g.c.After(length, func() { g.c.EnforcePodSecurity(in, false) })
		}
	})
}

// addStrategies gives some workloads the strategy OnDelete or Recreate or a partition, and some StatefulSets their order.
func (g *Generator) addStrategies(t *rapid.T) {
	for _, w := range g.c.SortedWorkloads() {
		w.Parallel = w.Key.Kind != v1alpha1.StatefulSet || oneIn(t, "parallel", 2)
		onDelete := oneIn(t, "on delete", 2)
		w.UpdateSpec(func(s *simulator.WorkloadSpec) {
			s.OnDelete = onDelete && slices.Contains([]v1alpha1.WorkloadKind{v1alpha1.StatefulSet, v1alpha1.DaemonSet}, w.Key.Kind)
			s.Recreate = onDelete && w.Key.Kind == v1alpha1.Deployment
			if !onDelete && w.Key.Kind == v1alpha1.StatefulSet {
				s.Partition = min(1, s.Replicas-1)
			}
		})
		w.Store()
	}
	g.addAction(2, g.followAdvice)
}

const wreckName = "forgotten"

// addWreck adds a forgotten Deployment whose image crashes. It would block a budget, and the upgrades of a chart that wait for it.
func (g *Generator) addWreck(t *rapid.T) {
	if g.hasWreck = !g.c.HasPDB && g.c.Chart == nil; g.hasWreck {
		spec := simulator.WorkloadSpec{Replicas: 1, ID: simulator.TemplateID{Layout: oneOf(t, "shape", 0, 2, 5), ImageCrashes: true}}
		g.c.Create(v1alpha1.Deployment, wreckName, spec, simulator.FastTiming).Parallel = true
	}
}

func (g *Generator) addJobs(*rapid.T) {
	g.actions = append(g.actions, func(t *rapid.T) func() {
		in := oneOf(t, "namespace", g.namespaces...)
		length := millis(t, "runs", 20000, 200000, 2000000)
		return func() { g.c.RunJob(in, length) }
	})
}

// addCopies has a tool copy new content to the Secret db of each namespace, with one canary for all copies.
func (g *Generator) addCopies(t *rapid.T) {
	staged := oneIn(t, "canary namespace", 2) && g.hostile
	if staged {
		g.fixed.Restart.CanaryNamespaces = &metav1.LabelSelector{MatchLabels: map[string]string{"name": simulator.Namespace}}
		g.trace.OnPatch = g.noteDownFollower
	}
	g.fixed.Restart.SharedSources = []string{"secret/db"}
	g.c.KubeletLag = 0 // A canary would pass with old content. The trace has that hazard only for the canary's own copy.
	replicate := func(t *rapid.T) func() {
		order := rapid.Permutation(g.namespaces).Draw(t, "order")
		if staged { // The very first copy would get a canary of its own.
			order = g.namespaces
		}
		apart := millis(t, "apart", 0, 1200, 20000, 100000)
		content := g.newContent("a", "b", "c")
		content["a"] += string(oneOf(t, "flaw",
			simulator.NoDefect, simulator.NoDefect, simulator.NoDefect, simulator.Crashes, simulator.StaysNotReady, simulator.Exits))
		return func() {
			for _, in := range order {
				g.writeCleanly(simulator.CopyIn(in, simulator.DB), func(data map[string]string) { maps.Copy(data, content) })
				g.c.Advance(apart)
			}
		}
	}
	g.addAction(3, replicate)
}

// noteDownFollower notes the hazard of canaryNamespaces: a workload elsewhere that is down does not wait for a blocked canary, and the
// canary does not wait for that workload.
func (g *Generator) noteDownFollower(w *simulator.Workload) {
	if w.Key.Namespace() != simulator.Namespace && !slices.ContainsFunc(w.Live(), func(p *simulator.Pod) bool { return p.Ready }) {
		g.trace.Hazard(simulator.DB)
	}
}
