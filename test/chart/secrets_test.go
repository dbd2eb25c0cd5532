package chart

import (
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
)

// secretReaders lists the namespaces in which some role has a rule about Secrets. The empty name stands for a ClusterRole.
func secretReaders(all manifests) (namespaces []string) {
	aboutSecrets := func(rule rbacv1.PolicyRule) bool {
		return slices.Contains(rule.Resources, "secrets") || slices.Contains(rule.Resources, "*")
	}
	for _, o := range all {
		switch role := o.(type) {
		case *rbacv1.ClusterRole:
			if slices.ContainsFunc(role.Rules, aboutSecrets) {
				namespaces = append(namespaces, "")
			}
		case *rbacv1.Role:
			if slices.ContainsFunc(role.Rules, aboutSecrets) {
				namespaces = append(namespaces, role.Namespace)
			}
		}
	}
	slices.Sort(namespaces)
	return slices.Compact(namespaces)
}

func TestWithoutSecretsNoRoleGrantsThemOutsideKicksNamespace(t *testing.T) {
	const others = "argoRollouts: {enabled: true}\nsecretsStoreCSI: {enabled: true}\ncertManager: {use: Never}\n"
	for mode, watched := range map[string]string{"": "", "watchNamespaces: [shop]\n": "shop"} {
		// The value is null as with --reuse-values after an upgrade from a chart that does not have it.
		for value, follows := range map[string]bool{"false": false, "true": true, "null": true} {
			values := others + mode + "followSecrets: " + value
			r := standard(values)
			want := []string{r.namespace}
			if follows {
				want = append(want, watched)
				slices.Sort(want)
			}
			if got := secretReaders(r.mustRender(t)); !slices.Equal(got, want) {
				t.Errorf("%q: Secrets are granted in %q, want %q", values, got, want)
			}
			if flag := slices.Contains(deployment(t, values).Spec.Template.Spec.Containers[0].Args, "--follow-secrets=false"); flag == follows {
				t.Errorf("%q: the manager has --follow-secrets=false: %t", values, flag)
			}
		}
	}
}
