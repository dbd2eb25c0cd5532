package migrate

import (
	"cmp"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Honoring makes a policy for each tool that honours its annotations as they stand: for the cluster if that may have one, otherwise
// for each namespace.
func Honoring(c Cluster) *Migration {
	m := begin(c, true)
	waved := slices.ContainsFunc(m.Workloads, Workload.Waved)
	for i := range m.Reloaders {
		r := &m.Reloaders[i]
		restarts := func(w Workload) bool { return r.Restarts(w, m.Namespaces[w.Namespace]) }
		onlyWave := waved && len(c.Reloaders) == 0 && !slices.ContainsFunc(m.Workloads, restarts)
		if r.flags["webhook-url"] == "" && !onlyWave {
			m.honor(m.specOf(r), m.namespacesOf(r), restarts)
		}
	}
	if waved {
		spec := terms{keys: true}.spec()
		spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Wave}
		m.honor(spec, metav1.LabelSelector{}, Workload.Waved)
	}
	return m
}

func (m *Migration) honor(spec v1alpha1.KickPolicySpec, namespaces metav1.LabelSelector, restarts func(Workload) bool) {
	if m.Whole {
		m.add(printed{spec: spec, namespaces: &namespaces})
		return
	}
	for name, all := range m.byNamespace() {
		covers := slices.DeleteFunc(all, func(w Workload) bool { return !restarts(w) || unsupported[w.Kind] != "" })
		if len(covers) > 0 && m.manages(name) {
			m.add(printed{namespace: name, spec: spec, covers: covers})
		}
	}
}

// specOf takes over the flags of a Reloader.
func (m *Migration) specOf(r *Reloader) v1alpha1.KickPolicySpec {
	spec, usual := r.terms().spec(), foreign.Usual()
	spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
	if r.on("auto-reload-all") || r.Names != usual {
		spec.Discovery.Reloader = &v1alpha1.ReloaderSettings{
			AutoReloadAll: r.on("auto-reload-all"), Annotations: map[string]v1alpha1.AnnotationName{},
		}
	}
	for _, s := range settingsOf(&usual) {
		if name := r.flags[s.flag]; s.name != nil && name != "" && name != *s.name {
			spec.Discovery.Reloader.Annotations[*s.name] = v1alpha1.AnnotationName(name)
		}
	}
	if r.on("is-Argo-Rollouts") {
		spec.Discovery.Kinds = append(slices.Clone(policy.KindsOf(&spec.Discovery)), v1alpha1.ArgoRollout)
		spec.Restart.Downtime = v1alpha1.DowntimeAccept
		m.enable("argoRollouts")
	}
	if r.on("enable-csi-integration") {
		spec.Discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
		m.enable("secretsStoreCSI")
	}
	return spec
}

func (m *Migration) enable(integration string) {
	command := "helm upgrade " + cmp.Or(m.Release, "kick") + " kick-*.tgz --namespace " + cmp.Or(m.Reserved, "kick-system") +
		" --reset-then-reuse-values --set " + integration + ".enabled=true"
	if !slices.Contains(m.before, command) {
		m.before = append(m.before, command)
	}
}

// namespacesOf selects the namespaces of a Reloader. Confined Reloaders with equal settings share a policy.
func (m *Migration) namespacesOf(r *Reloader) metav1.LabelSelector {
	if r.only == nil {
		return r.namespacesBut(nil)
	}
	var only []string
	for i := range m.Reloaders {
		if other := &m.Reloaders[i]; other.flags["webhook-url"] == "" && reflect.DeepEqual(m.specOf(other), m.specOf(r)) {
			only = append(only, other.only...)
		}
	}
	slices.Sort(only)
	return requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpIn, slices.Compact(only))
}

// namespacesBut selects the namespaces of a Reloader that is not confined, without further ones.
func (r *Reloader) namespacesBut(names []string) (selector metav1.LabelSelector) {
	if own, _ := labelSelector(r.namespaces); own != nil {
		selector = *own
	}
	if names = slices.Sorted(slices.Values(append(names, r.list("namespaces-to-ignore")...))); len(names) > 0 {
		notIn := requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpNotIn, slices.Compact(names))
		selector.MatchExpressions = append(selector.MatchExpressions, notIn.MatchExpressions...)
	}
	return selector
}
