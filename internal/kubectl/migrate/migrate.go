// Package migrate finds the workloads that Stakater Reloader and Wave restart, and writes KickPolicies to replace these
// tools. It also lists the settings that have no equivalent.
package migrate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Cluster is the input of a migration.
type Cluster struct {
	// Workloads holds every workload of the namespaces, so that no policy selects one by accident.
	Workloads []Workload
	// Sources are the Secrets and ConfigMaps whose metadata may be seen.
	Sources []Source
	// Reloaders are the installations of Reloader. Without any, Assumed stands for them.
	Reloaders []Reloader
	// Namespaces has the labels of the namespaces, as far as they may be seen.
	Namespaces map[string]labels.Set
	// Policies are the existing KickPolicies.
	Policies []v1alpha1.KickPolicy
	// Whole is true if the migration sees all namespaces and may use a ClusterKickPolicy. ClusterPolicies are the existing ones.
	Whole           bool
	ClusterPolicies []v1alpha1.ClusterKickPolicy
	// Reserved is KICK's own namespace, in which it manages nothing.
	Reserved string
}

// Workload holds the fields that a migration needs. KICK may not support its kind.
type Workload struct {
	Namespace   string
	Kind        string
	Name        string
	Labels      map[string]string
	Annotations map[string]string
	// TemplateAnnotations are the annotations of the Pod template.
	TemplateAnnotations map[string]string
	// Consumes are the sources that the Pod template refers to, including SecretProviderClasses.
	Consumes []deps.Source
	// Paused is true for a Deployment whose template is not rolled out.
	Paused bool
	// Lender names the Deployment whose template a Rollout runs by its workloadRef.
	Lender string
}

// WorkloadOf takes the fields from a workload that was read from the API server.
func WorkloadOf(w *workload.Workload) Workload {
	return Workload{
		Namespace: w.Key.Namespace, Kind: string(w.Key.Kind), Name: w.Key.Name, Labels: w.Labels(),
		Annotations: w.Object().GetAnnotations(), TemplateAnnotations: w.TemplateAnnotations(),
		Consumes: Consumed(w.PodSpec()), Paused: w.Rollout().Paused,
	}
}

// String is the name as commands take it.
func (w Workload) String() string { return strings.ToLower(w.Kind) + "/" + w.Name }

// restartable reports whether a policy without kinds can select the workload.
func (w Workload) restartable() bool {
	return slices.Contains(policy.KindsOf(&v1alpha1.Discovery{}), v1alpha1.WorkloadKind(w.Kind))
}

func (w Workload) described() policy.Workload {
	return policy.Workload{
		Namespace: w.Namespace, Kind: v1alpha1.WorkloadKind(w.Kind), Labels: w.Labels,
		Annotations: w.Annotations, PodAnnotations: w.TemplateAnnotations,
	}
}

func (w Workload) annotated() foreign.Annotated { return w.described().Annotated() }

func has(annotations map[string]string, name string) bool {
	_, ok := annotations[name]
	return ok
}

// Source is the metadata of a Secret or ConfigMap.
type Source struct {
	Namespace string
	deps.Source
	Labels      map[string]string
	Annotations map[string]string
}

// Migration is the result: a plan for each namespace.
type Migration struct {
	// Notes are about Reloader as a whole.
	Notes []string
	// Everywhere is the policy of all namespaces that need none of their own, nil for none.
	Everywhere *v1alpha1.ClusterKickPolicy
	Plans      []Plan
	// honors is true if the policies go by the annotations.
	honors bool
}

// Plan for one namespace.
type Plan struct {
	Namespace string
	Policies  []Policy
	// Labels are the kubectl label commands that the policies depend on.
	Labels []string
	// Gaps lists the settings that have no equivalent or work differently.
	Gaps []string
}

// Policy with the workloads it is for.
type Policy struct {
	Object *v1alpha1.KickPolicy
	Covers []string
}

// Of makes a plan for each namespace that needs a policy or has a gap.
func Of(c Cluster) Migration {
	if len(c.Reloaders) == 0 {
		c.Reloaders = []Reloader{Assumed()}
	}
	namespaces := c.byNamespace()
	var migration Migration
	for _, r := range c.Reloaders {
		migration.Notes = append(migration.Notes, r.notes()...)
	}
	for _, namespace := range slices.Sorted(maps.Keys(namespaces)) {
		if plan := c.planOf(namespace, namespaces[namespace]); len(plan.Policies) > 0 || len(plan.Gaps) > 0 {
			migration.Plans = append(migration.Plans, plan)
		}
	}
	if c.Whole && len(c.Reloaders) == 1 && c.Reloaders[0].restartsEverything() {
		migration.foldIntoOne(c, namespaces)
	}
	return migration
}

// byNamespace groups the workloads, and sorts each group.
func (c Cluster) byNamespace() map[string][]Workload {
	namespaces := map[string][]Workload{}
	byName := func(a, b Workload) int { return cmp.Compare(a.String(), b.String()) }
	for _, w := range slices.SortedStableFunc(slices.Values(c.Workloads), byName) {
		namespaces[w.Namespace] = append(namespaces[w.Namespace], w)
	}
	return namespaces
}

func (c Cluster) planOf(name string, all []Workload) Plan {
	here := c.namespace(name)
	var said gaps
	groups := map[terms][]Workload{}
	var covered []verdict
	for _, w := range all {
		outcome := here.judge(w)
		if outcome.covered && name == c.Reserved {
			outcome = verdict{gaps: []string{"KICK manages nothing in its own namespace, so no policy selects it"}}
		}
		said.add(w.String(), outcome.gaps...)
		if outcome.covered {
			groups[outcome.terms] = append(groups[outcome.terms], w)
			covered = append(covered, outcome)
		}
	}
	plan := Plan{Namespace: name}
	if len(covered) > 0 {
		plan.Policies, plan.Labels = here.cover(groups, all)
		plan.Labels = append(plan.Labels, here.leaveOut(covered, &said)...)
	}
	plan.Gaps = said.lines()
	return plan
}

// gaps groups workloads and sources by remark, so that each remark appears once.
type gaps struct {
	texts []string
	of    map[string][]string
}

func (g *gaps) add(name string, texts ...string) {
	for _, text := range texts {
		names, said := g.of[text]
		if !said {
			g.texts = append(g.texts, text)
		}
		if g.of == nil {
			g.of = map[string][]string{}
		}
		if !slices.Contains(names, name) {
			g.of[text] = append(names, name)
		}
	}
}

func (g *gaps) lines() []string {
	lines := make([]string, len(g.texts))
	for i, text := range g.texts {
		lines[i] = strings.Join(g.of[text], ", ") + ": " + text
	}
	return lines
}
