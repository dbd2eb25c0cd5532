package chart

import (
	"reflect"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

func TestEitherTheManagerOrCertManagerIssuesTheCertificate(t *testing.T) {
	for name, tc := range map[string]struct {
		values                    string
		noCertManager, selfSigned bool
	}{
		"with cert-manager":          {``, false, false},
		"without cert-manager":       {``, true, true},
		"never":                      {`certManager: {use: Never}`, false, true},
		"always, rendered offline":   {`certManager: {use: Always}`, true, false},
		"values of an older release": {`certManager: {use: null}`, false, false},
		"some namespaces":            {`{certManager: {use: Never}, watchNamespaces: [shop]}`, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := standard(tc.values)
			r.noCertManager = tc.noCertManager
			all := r.mustRender(t)
			pod := only(t, all, anyOf[*appsv1.Deployment]).Spec.Template.Spec
			for sign, got := range map[string]bool{
				"the flag is set":             slices.Contains(pod.Containers[0].Args, "--webhook-cert-secret=kick-webhook-tls"),
				"the permissions are granted": slices.ContainsFunc(all, func(o runtime.Object) bool { return metaOf(t, o).GetName() == "kick-certificate" }),
				"nothing is mounted":          len(pod.Volumes)+len(pod.Containers[0].VolumeMounts) == 0,
				"no CA is injected":           registration(t, all).Annotations["cert-manager.io/inject-ca-from"] == "",
				"cert-manager is not asked":   !slices.ContainsFunc(all, isCertManagers),
			} {
				if got != tc.selfSigned {
					t.Errorf("%s: %t, want %t", sign, got, tc.selfSigned)
				}
			}
		})
	}
}

func TestCertificatePermissionsHaveResourceNames(t *testing.T) {
	all := release{name: "a", namespace: "b", noCertManager: true}.mustRender(t)
	rules := slices.Concat(
		only(t, all, func(r *rbacv1.ClusterRole) bool { return r.Name == "a-kick-certificate" }).Rules,
		only(t, all, func(r *rbacv1.Role) bool { return r.Name == "a-kick-certificate" && r.Namespace == "b" }).Rules)
	got := map[string][]string{}
	for _, rule := range rules {
		for _, resource := range rule.Resources {
			got[resource] = slices.Concat(got[resource], rule.Verbs, rule.ResourceNames)
		}
	}
	want := map[string][]string{
		"mutatingwebhookconfigurations":   {"get", "update", "a-kick"},
		"validatingwebhookconfigurations": {"get", "update", "a-kick"},
		"secrets":                         {"get", "update", "a-kick-webhook-tls"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the permissions are %v, want %v", got, want)
	}
}
