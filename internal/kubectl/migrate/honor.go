package migrate

import (
	"cmp"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// ByAnnotations makes a policy for each tool that follows the tool's existing annotations. It makes a ClusterKickPolicy if the migration is
// cluster-wide, and otherwise a KickPolicy for each namespace.
func ByAnnotations(c Cluster) *Migration {
	m := newMigration(c, true)
	usesWave := slices.ContainsFunc(m.Workloads, m.restartedByWave)
	for i := range m.Reloaders {
		r := &m.Reloaders[i]
		restarts := func(w Workload) bool { return r.Restarts(w, m.Namespaces[w.Namespace]) }
		onlyWave := usesWave && len(c.Reloaders) == 0 && !slices.ContainsFunc(m.Workloads, restarts)
		if r.flags["webhook-url"] == "" && !onlyWave && len(r.workloadKinds()) > 0 {
			m.addHonorPolicies(m.specOf(r), m.namespacesOf(r), restarts)
		}
	}
	if usesWave {
		spec := policyOptions{keyGranularity: true}.spec()
		spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Wave}
		m.addHonorPolicies(spec, m.waveNamespaces(), m.restartedByWave)
	}
	return m
}

func (m *Migration) addHonorPolicies(spec v1alpha1.KickPolicySpec, namespaces metav1.LabelSelector, restarts func(Workload) bool) {
	if m.ClusterWide {
		m.addPolicy(generatedPolicy{spec: spec, namespaces: &namespaces})
		return
	}
	for name, all := range m.byNamespace() {
		covered := slices.DeleteFunc(all, func(w Workload) bool { return !restarts(w) || unsupportedKinds[w.Kind] != "" })
		if len(covered) > 0 && m.manages(name) {
			m.addPolicy(generatedPolicy{namespace: name, spec: spec, workloads: covered})
		}
	}
}

// specOf converts the flags of a Reloader to a policy spec.
func (m *Migration) specOf(r *Reloader) v1alpha1.KickPolicySpec {
	spec := r.policyOptions().spec()
	defaults := toolannotation.DefaultReloaderAnnotations()
	spec.Discovery.Honor = []v1alpha1.Tool{v1alpha1.Reloader}
	if r.enabled("auto-reload-all") || r.ReloaderAnnotations != defaults {
		spec.Discovery.Reloader = &v1alpha1.ReloaderSettings{
			AutoReloadAll: r.enabled("auto-reload-all"), Annotations: map[string]v1alpha1.AnnotationName{},
		}
	}
	for _, s := range settingsOf(&defaults) {
		if name := r.flags[s.flag]; s.name != nil && name != "" && name != *s.name {
			spec.Discovery.Reloader.Annotations[*s.name] = v1alpha1.AnnotationName(name)
		}
	}
	kinds := r.workloadKinds()
	if !slices.Equal(kinds, policy.KindsOf(&spec.Discovery)) {
		spec.Discovery.Kinds = kinds
	}
	if slices.Contains(kinds, v1alpha1.ArgoRollout) {
		spec.Restart.Downtime = v1alpha1.DowntimeAccept
		m.enableIntegration("argoRollouts")
	}
	if r.enabled("enable-csi-integration") {
		spec.Discovery.SecretsStoreCSI = v1alpha1.SourcesFollow
		m.enableIntegration("secretsStoreCSI")
	}
	return spec
}

func (m *Migration) enableIntegration(integration string) {
	command := "helm upgrade " + cmp.Or(m.Release, "kick") + " kick-*.tgz --namespace " + cmp.Or(m.KickNamespace, "kick-system") +
		" --reset-then-reuse-values --set " + integration + ".enabled=true"
	if !slices.Contains(m.setupCommands, command) {
		m.setupCommands = append(m.setupCommands, command)
	}
}

// namespacesOf selects the namespaces of a Reloader. Reloaders that watch a list of namespaces share a policy if their settings are equal.
func (m *Migration) namespacesOf(r *Reloader) metav1.LabelSelector {
	if r.watchedNamespaces == nil {
		return r.namespaceSelectorExcluding(nil)
	}
	var names []string
	for i := range m.Reloaders {
		if other := &m.Reloaders[i]; other.flags["webhook-url"] == "" && reflect.DeepEqual(m.specOf(other), m.specOf(r)) {
			names = append(names, other.watchedNamespaces...)
		}
	}
	slices.Sort(names)
	return requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpIn, slices.Compact(names))
}

// namespaceSelectorExcluding selects the namespaces of a cluster-wide Reloader, except the named namespaces.
func (r *Reloader) namespaceSelectorExcluding(names []string) (selector metav1.LabelSelector) {
	if own, _ := labelSelector(r.namespaces); own != nil {
		selector = *own
	}
	names = slices.Sorted(slices.Values(append(names, r.list("namespaces-to-ignore")...)))
	if len(names) > 0 {
		notIn := requirement(corev1.LabelMetadataName, metav1.LabelSelectorOpNotIn, slices.Compact(names))
		selector.MatchExpressions = append(selector.MatchExpressions, notIn.MatchExpressions...)
	}
	return selector
}
