package chart

import (
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
)

// registered returns the guard webhook as the chart registers it.
func registered(t *testing.T, all manifests) admissionv1.ValidatingWebhook {
	t.Helper()
	hooks := only(t, all, anyOf[*admissionv1.ValidatingWebhookConfiguration]).Webhooks
	i := slices.IndexFunc(hooks, func(hook admissionv1.ValidatingWebhook) bool { return hook.Name == "guard.kick.dev" })
	if i < 0 {
		t.Fatal("the guard is not registered")
	}
	return hooks[i]
}

func TestTheGuardKnowsTheAccountAndTheNamespaceOfTheRelease(t *testing.T) {
	eachRelease(t, func(t *testing.T, _ release, all manifests) {
		pod := only(t, all, anyOf[*appsv1.Deployment]).Spec.Template.Spec
		guard := registered(t, all)
		namespace := only(t, all, anyOf[*appsv1.Deployment]).Namespace
		account := `"system:serviceaccount:` + namespace + `:` + pod.ServiceAccountName + `"`
		if !strings.Contains(guard.MatchConditions[0].Expression, account) {
			t.Errorf("the guard is called for KICK itself, %s: %s", account, guard.MatchConditions[0].Expression)
		}
		if exempt := guard.NamespaceSelector.MatchExpressions[0].Values; !slices.Contains(exempt, namespace) ||
			!slices.Contains(exempt, "kube-system") {
			t.Errorf("the guard leaves %q alone, want %q and kube-system among them", exempt, namespace)
		}
	})
}

func TestTheValuesOfTheGuard(t *testing.T) {
	all := release{
		name: "kick", namespace: "kick-system", values: `webhook: {guard: {exemptUsers: [alice, "system:admin"], exemptGroups: [on-call]}}`,
	}.mustRender(t)
	arguments := only(t, all, anyOf[*appsv1.Deployment]).Spec.Template.Spec.Containers[0].Args
	for _, want := range []string{"--guard-exempt-users=alice,system:admin", "--guard-exempt-groups=on-call"} {
		if !slices.Contains(arguments, want) {
			t.Errorf("no %s in %q", want, arguments)
		}
	}
}

// Only the guard webhook's failure policy is configurable. A rollback must never wait for KICK, and an unchecked request would take effect
// when KICK returns.
func TestFailurePoliciesOfTheWebhooks(t *testing.T) {
	for values, guard := range map[string]admissionv1.FailurePolicyType{
		"": admissionv1.Ignore,
		`webhook: {guard: {failurePolicy: Ignore}}`: admissionv1.Ignore,
		`webhook: {guard: {failurePolicy: Fail}}`:   admissionv1.Fail,
	} {
		want := map[string]admissionv1.FailurePolicyType{
			"guard.kick.dev": guard, "rollback.kick.dev": admissionv1.Ignore, "suspend.kick.dev": admissionv1.Ignore,
			"kickpolicy.kick.dev": admissionv1.Fail, "kickrequest.kick.dev": admissionv1.Fail,
		}
		all := release{name: "kick", namespace: "kick-system", values: values}.mustRender(t)
		for _, hook := range only(t, all, anyOf[*admissionv1.ValidatingWebhookConfiguration]).Webhooks {
			if *hook.FailurePolicy != want[hook.Name] {
				t.Errorf("%q: failure policy %s of %s, want %s", values, *hook.FailurePolicy, hook.Name, want[hook.Name])
			}
		}
	}
}

func TestTheGuardKeepsOutOfExcludedNamespaces(t *testing.T) {
	own := []string{"kube-system", "kube-node-lease", "kick-system"}
	for values, want := range map[string][]string{
		"": append(slices.Clone(own), "cert-manager", "calico-system", "tigera-operator", "kube-flannel", "ovn-kubernetes", "openshift-ovn-kubernetes"),
		`webhook: {guard: {excludedNamespaces: [network]}}`: append(slices.Clone(own), "network"),
		`webhook: {guard: {excludedNamespaces: []}}`:        own,
		// As with --reuse-values after an upgrade from a chart that does not have the value.
		`webhook: {guard: {excludedNamespaces: null}}`: own,
	} {
		all := release{name: "kick", namespace: "kick-system", values: values}.mustRender(t)
		for _, hook := range only(t, all, anyOf[*admissionv1.ValidatingWebhookConfiguration]).Webhooks {
			if !strings.HasPrefix(hook.Name, "guard.") && !strings.HasPrefix(hook.Name, "rollback.") {
				continue
			}
			if got := hook.NamespaceSelector.MatchExpressions[0]; got.Operator != "NotIn" || !slices.Equal(got.Values, want) {
				t.Errorf("%q: %s is called where the name is %s %q, want %q", values, hook.Name, got.Operator, got.Values, want)
			}
		}
	}
}

func TestInvalidGuardValuesAreRefused(t *testing.T) {
	for values, want := range map[string]string{
		`webhook: {guard: {failurePolicy: Maybe}}`:       "/webhook/guard/failurePolicy",
		`webhook: {guard: {exemptUsers: ["a,b"]}}`:       "/webhook/guard/exemptUsers/0",
		`webhook: {guard: {exemptGroups: on-call}}`:      "/webhook/guard/exemptGroups",
		`webhook: {guard: {exemptServiceAccounts: [a]}}`: "exemptServiceAccounts",
		`webhook: {guard: {excludedNamespaces: [Mesh]}}`: "/webhook/guard/excludedNamespaces/0",
	} {
		_, err := release{name: "kick", namespace: "kick-system", values: values}.render(t)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error is %v, want one that names %s", values, err, want)
		}
	}
}
