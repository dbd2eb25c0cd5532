// Package migrate finds the workloads that Stakater Reloader and Wave restart, and writes KickPolicies to replace these
// tools. It also says where KICK will behave differently.
package migrate

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// Cluster is the input of a migration.
type Cluster struct {
	// Workloads holds every workload of the namespaces, so that no policy selects one by accident.
	Workloads []Workload
	// Sources are the Secrets and ConfigMaps whose metadata the user may read, by namespace.
	Sources map[string]map[sourceref.Source]Source
	// Reloaders are the installations of Reloader. Without any, its defaults are assumed.
	Reloaders []Reloader
	// Waves are the installations of Wave. Without any, Wave is assumed to watch all namespaces.
	Waves []Wave
	// Namespaces has the labels of the namespaces, as far as the user may read them.
	Namespaces map[string]labels.Set
	// Policies are the existing policies of both kinds.
	Policies []v1alpha1.Policy
	// ClusterWide is true if the migration sees all namespaces and may use a ClusterKickPolicy.
	ClusterWide bool
	// OnlyNamespace is the namespace that was read, empty for all. Release is the name of KICK's Helm release, empty if it is unknown.
	OnlyNamespace, Release string
	// KickNamespace is KICK's own namespace, in which it manages nothing. Watches is nil if KICK watches all namespaces.
	KickNamespace string
	Watches       func(namespace string) bool
	// WithoutSecrets is true if KICK runs without permission on Secrets.
	WithoutSecrets bool
}

func (c Cluster) manages(namespace string) bool {
	watched := c.Watches == nil || c.Watches(namespace)
	return watched && namespace != c.KickNamespace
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
	Consumes []sourceref.Source
	// Paused is true for a Deployment whose template is not rolled out.
	Paused bool
	// ReferencedDeployment names the Deployment of an Argo Rollout's workloadRef. That Deployment has the Rollout in referencedBy.
	ReferencedDeployment string
	referencedBy         *Workload
	// Downtime is true if a restart evicts all Pods of an Argo Rollout at once. Progressive is true if it has canary steps or a blue-green
	// strategy.
	Downtime, Progressive bool
}

// WorkloadOf takes the fields from a workload that was read from the API server.
func WorkloadOf(w *workload.Workload) Workload {
	return Workload{
		Namespace: w.Key.Namespace, Kind: string(w.Key.Kind), Name: w.Key.Name, Labels: w.Labels(),
		Annotations: w.Object().GetAnnotations(), TemplateAnnotations: w.TemplateAnnotations(),
		Consumes: Consumed(w.PodSpec()), Paused: w.RolloutState().Paused,
	}
}

// String is the name as commands take it.
func (w Workload) String() string { return textutil.ObjectName(w.Kind, w.Name) }

// restartable reports whether a policy without kinds can select the workload.
func (w Workload) restartable() bool {
	return slices.Contains(policy.KindsOf(&v1alpha1.Discovery{}), v1alpha1.WorkloadKind(w.Kind))
}

func (w Workload) qualifiedName() string { return w.Namespace + "/" + w.String() }

func (w Workload) annotated() toolannotation.WorkloadAnnotations {
	return toolannotation.WorkloadAnnotations{Namespace: w.Namespace, Workload: w.Annotations, PodTemplate: w.TemplateAnnotations}
}

func has(annotations map[string]string, name string) bool {
	_, ok := annotations[name]
	return ok
}

// Source is the metadata of a Secret or ConfigMap.
type Source struct {
	Labels      labels.Set
	Annotations map[string]string
}

// Migration is the result: commands, differences and policies.
type Migration struct {
	Cluster
	// honors is true if the policies follow the annotations. alerts is true if a Reloader sends messages.
	honors, alerts bool
	// setupCommands are the commands to run first.
	setupCommands     []string
	differences       []*difference
	differencesByKind map[string]*difference
	policies          []generatedPolicy
}

// newMigration sorts the workloads, gives each Argo Rollout with a workloadRef the referenced Pod template, and compares the tools.
func newMigration(c Cluster, honors bool) *Migration {
	byName := func(a, b Workload) int { return cmp.Compare(a.qualifiedName(), b.qualifiedName()) }
	c.Workloads = slices.SortedStableFunc(slices.Values(c.Workloads), byName)
	for i := range c.Workloads {
		argoRollout := &c.Workloads[i]
		if argoRollout.ReferencedDeployment == "" {
			continue
		}
		name := argoRollout.Namespace + "/deployment/" + argoRollout.ReferencedDeployment
		if j := slices.IndexFunc(c.Workloads, func(w Workload) bool { return w.qualifiedName() == name }); j >= 0 {
			argoRollout.TemplateAnnotations = c.Workloads[j].TemplateAnnotations
			argoRollout.Consumes = c.Workloads[j].Consumes
			c.Workloads[j].referencedBy = argoRollout
		}
	}
	if len(c.Reloaders) == 0 {
		c.Reloaders = []Reloader{defaultReloader(c.Workloads)}
	}
	if len(c.Waves) == 0 {
		c.Waves = []Wave{{}}
	}
	m := &Migration{Cluster: c, honors: honors, differencesByKind: map[string]*difference{}}
	m.compare()
	return m
}

// byNamespace yields the workloads of each namespace, in the order of the namespaces.
func (c Cluster) byNamespace() iter.Seq2[string, []Workload] {
	namespaces := map[string][]Workload{}
	for _, w := range c.Workloads {
		namespaces[w.Namespace] = append(namespaces[w.Namespace], w)
	}
	return func(yield func(string, []Workload) bool) {
		for _, name := range slices.Sorted(maps.Keys(namespaces)) {
			if !yield(name, namespaces[name]) {
				return
			}
		}
	}
}
