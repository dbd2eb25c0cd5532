package chart

import (
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	rbacv1 "k8s.io/api/rbac/v1"
)

// grants lists what the role of that name grants in namespace shop, as "verb resource".
func grants(all manifests, name string) []string {
	var rules []rbacv1.PolicyRule
	for _, o := range all {
		switch role := o.(type) {
		case *rbacv1.ClusterRole:
			if role.Name == name {
				rules = append(rules, role.Rules...)
			}
		case *rbacv1.Role:
			if role.Name == name && role.Namespace == "shop" {
				rules = append(rules, role.Rules...)
			}
		}
	}
	var granted []string
	for _, rule := range rules {
		for _, resource := range rule.Resources {
			for _, verb := range rule.Verbs {
				granted = append(granted, verb+" "+resource)
			}
		}
	}
	return granted
}

func TestValuesGrantThePermissionsForIntegrations(t *testing.T) {
	const statuses = "secretproviderclasspodstatuses"
	always := []string{"kick-manager: watch rollouts", "kick-restart: list rollouts"}
	rollouts := []string{"kick-manager: patch rollouts", "kick-manager: watch replicasets"}
	csi := []string{"kick-manager: watch " + statuses, "kick-restart: list " + statuses}
	for values, want := range map[string][]string{
		"": always,
		// As with --reuse-values after an upgrade from a chart that does not have the values.
		"argoRollouts: null\nsecretsStoreCSI: null": always,
		"argoRollouts: {enabled: true}":             slices.Concat(always, rollouts),
		"secretsStoreCSI: {enabled: true}":          slices.Concat(always, csi),
	} {
		for _, mode := range []string{"", "watchNamespaces: [shop]\n"} {
			all := standard(mode + values).mustRender(t)
			for _, permission := range slices.Concat(always, rollouts, csi) {
				role, grant, _ := strings.Cut(permission, ": ")
				if got := slices.Contains(grants(all, role), grant); got != slices.Contains(want, permission) {
					t.Errorf("%q: %s is granted: %t", mode+values, permission, got)
				}
			}
		}
	}
}

func TestTheGuardCoversArgoRolloutsOnlyIfEnabled(t *testing.T) {
	isRollouts := func(rule admissionv1.RuleWithOperations) bool { return slices.Contains(rule.Resources, "rollouts") }
	for values, want := range map[string][]string{
		"":                              nil,
		"argoRollouts: {enabled: true}": {"guard.kick.dev", "rollback.kick.dev", "redirect.kick.dev"},
	} {
		all := standard(values).mustRender(t)
		var got []string
		for _, hook := range only(t, all, anyOf[*admissionv1.ValidatingWebhookConfiguration]).Webhooks {
			if slices.ContainsFunc(hook.Rules, isRollouts) {
				got = append(got, hook.Name)
			}
		}
		for _, hook := range only(t, all, anyOf[*admissionv1.MutatingWebhookConfiguration]).Webhooks {
			if slices.ContainsFunc(hook.Rules, isRollouts) {
				got = append(got, hook.Name)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%q: Rollouts reach %q, want %q", values, got, want)
		}
	}
}
