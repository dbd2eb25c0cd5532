package chart

import (
	"encoding/base64"
	"slices"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
)

func standard(values string) release {
	return release{name: "kick", namespace: "kick-system", values: values}
}

func registration(t *testing.T, all manifests) *admissionv1.ValidatingWebhookConfiguration {
	t.Helper()
	return only(t, all, anyOf[*admissionv1.ValidatingWebhookConfiguration])
}

func isCertManagers(o runtime.Object) bool {
	return o.GetObjectKind().GroupVersionKind().Group == "cert-manager.io"
}

// path reads a field of an object that Kubernetes does not know.
func path[T any](t *testing.T, u *unstructured.Unstructured, fields ...string) T {
	t.Helper()
	value, _, err := unstructured.NestedFieldNoCopy(u.Object, fields...)
	if err != nil {
		t.Fatal(err)
	}
	typed, _ := value.(T)
	return typed
}

// The API server trusts a CA that outlives each renewal of the serving certificate.
func TestTheServingCertificateComesFromACAOfTheRelease(t *testing.T) {
	eachRelease(t, func(t *testing.T, r release, all manifests) {
		if strings.Contains(r.values, "issuerRef") {
			t.Skip("has an issuer of its own")
		}
		serving := named(t, all, "Certificate", "-webhook")
		authority := named(t, all, "Certificate", "-ca")
		signer := named(t, all, "Issuer", "-ca")
		if got := field(t, serving, "spec", "issuerRef", "name"); got != signer.GetName() {
			t.Errorf("the serving certificate is issued by %q, want %q", got, signer.GetName())
		}
		caSecret := field(t, authority, "spec", "secretName")
		if got := field(t, signer, "spec", "ca", "secretName"); got != caSecret {
			t.Errorf("the issuer signs with Secret %q, the CA is in %q", got, caSecret)
		}
		selfSigned := named(t, all, "Issuer", "-selfsigned").GetName()
		if got := field(t, authority, "spec", "issuerRef", "name"); got != selfSigned {
			t.Errorf("the CA is issued by %q, want %q", got, selfSigned)
		}
		if !path[bool](t, authority, "spec", "isCA") || path[bool](t, serving, "spec", "isCA") {
			t.Error("the CA is none, or the serving certificate is one")
		}
		for certificate, want := range map[*unstructured.Unstructured]string{serving: "Always", authority: "Never"} {
			if got := field(t, certificate, "spec", "privateKey", "rotationPolicy"); got != want {
				t.Errorf("the key of %s is rotated %q, want %q", certificate.GetName(), got, want)
			}
		}
	})
}

func TestACustomIssuerReplacesTheCA(t *testing.T) {
	all := standard(`certManager: {issuerRef: {name: corporate, kind: ClusterIssuer}}`).mustRender(t)
	serving := only(t, all, func(u *unstructured.Unstructured) bool { return isCertManagers(u) })
	want := map[string]any{"name": "corporate", "kind": "ClusterIssuer", "group": "cert-manager.io"}
	got := path[map[string]any](t, serving, "spec", "issuerRef")
	for key, value := range want {
		if got[key] != value {
			t.Errorf("issuerRef is %v, want %v", got, want)
		}
	}
}

func TestAnExistingCertificateNeedsNoCertManager(t *testing.T) {
	const bundle = "-----BEGIN CERTIFICATE-----\nTUlJ\n-----END CERTIFICATE-----"
	for name, value := range map[string]string{
		"as text":      `"` + strings.ReplaceAll(bundle, "\n", `\n`) + `\n"`,
		"as base64":    base64.StdEncoding.EncodeToString([]byte(bundle)),
		"as a listing": `"` + base64.StdEncoding.EncodeToString([]byte(bundle))[:40] + `\n` + base64.StdEncoding.EncodeToString([]byte(bundle))[40:] + `"`,
	} {
		t.Run(name, func(t *testing.T) {
			r := standard(`webhook: {existingSecret: mine, caBundle: ` + value + `}`)
			r.noCertManager = true
			all := r.mustRender(t)
			if slices.ContainsFunc(all, isCertManagers) {
				t.Error("an object of cert-manager is rendered")
			}
			registered := registration(t, all)
			if _, injected := registered.Annotations["cert-manager.io/inject-ca-from"]; injected {
				t.Error("cert-manager is asked for the CA")
			}
			for _, hook := range registered.Webhooks {
				if string(hook.ClientConfig.CABundle) != bundle {
					t.Errorf("webhook %s trusts %q", hook.Name, hook.ClientConfig.CABundle)
				}
			}
			pod := only(t, all, anyOf[*appsv1.Deployment]).Spec.Template.Spec
			if got := pod.Volumes[0].Secret.SecretName; got != "mine" {
				t.Errorf("the Pods mount %q", got)
			}
		})
	}
}

func TestWithoutTheWebhookNothingOfItIsLeft(t *testing.T) {
	r := standard(`{webhook: {enabled: false}, networkPolicy: {enabled: true}}`)
	r.noCertManager = true
	all := r.mustRender(t)
	for _, o := range all {
		m := metaOf(t, o)
		if _, ok := o.(*admissionv1.ValidatingWebhookConfiguration); ok || isCertManagers(o) || strings.Contains(m.GetName(), "webhook") {
			t.Errorf("%s %s is rendered", o.GetObjectKind().GroupVersionKind().Kind, m.GetName())
		}
	}
	d := only(t, all, anyOf[*appsv1.Deployment])
	if pod := d.Spec.Template.Spec; len(pod.Volumes) > 0 || len(pod.Containers[0].VolumeMounts) > 0 ||
		containerPort(d.Spec.Template, "webhook") != 0 {
		t.Errorf("the Pods still have the webhook's volume or port: %+v", pod)
	}
	if len(only(t, all, anyOf[*networkingv1.NetworkPolicy]).Spec.Ingress) != 1 {
		t.Error("the NetworkPolicy opens another port than the metrics'")
	}
}

func TestWatchNamespacesLimitsAllPermissions(t *testing.T) {
	all := standard(`watchNamespaces: [shop, bank]`).mustRender(t)
	var namespaces []string
	for _, o := range all {
		switch typed := o.(type) {
		case *rbacv1.ClusterRole, *rbacv1.ClusterRoleBinding:
			t.Errorf("%T %s is rendered", o, metaOf(t, o).GetName())
		case *rbacv1.Role:
			if typed.Name == "kick-manager" {
				namespaces = append(namespaces, typed.Namespace)
			}
			for _, rule := range typed.Rules {
				for _, beyond := range clusterScopedResources {
					if slices.Contains(rule.Resources, beyond) {
						t.Errorf("Role %s/%s is about %s, which are in no namespace", typed.Namespace, typed.Name, beyond)
					}
				}
			}
		}
	}
	slices.Sort(namespaces)
	if want := []string{"bank", "kick-system", "shop"}; !slices.Equal(namespaces, want) {
		t.Errorf("the manager has permissions in %q, want %q", namespaces, want)
	}
}

// clusterScopedResources are the resources that the ClusterRole is about and no Role can grant.
var clusterScopedResources = []string{"clusterkickpolicies", "clusterkickpolicies/status", "namespaces", "nodes", "tokenreviews", "subjectaccessreviews", "validatingwebhookconfigurations"}

// A Role in each namespace gives the permissions that the ClusterRole gives in all of them.
func TestWatchNamespacesGrantsTheSamePermissionsInEachNamespace(t *testing.T) {
	everywhere := only(t, standard("").mustRender(t), func(r *rbacv1.ClusterRole) bool { return r.Name == "kick-manager" }).Rules
	for _, namespace := range []string{"shop", "kick-system"} {
		there := only(t, standard(`watchNamespaces: [shop]`).mustRender(t), func(r *rbacv1.Role) bool {
			return r.Name == "kick-manager" && r.Namespace == namespace
		}).Rules
		for _, rule := range everywhere {
			if slices.ContainsFunc(rule.Resources, func(r string) bool { return slices.Contains(clusterScopedResources, r) }) {
				continue
			}
			if !slices.ContainsFunc(there, func(r rbacv1.PolicyRule) bool { return r.String() == rule.String() }) {
				t.Errorf("in %s the manager may not %v %v", namespace, rule.Verbs, rule.Resources)
			}
		}
	}
}

func TestWatchNamespacesLimitsTheWebhooks(t *testing.T) {
	for _, hook := range registration(t, standard(`watchNamespaces: [shop, bank]`).mustRender(t)).Webhooks {
		s := selector(t, hook.NamespaceSelector)
		for namespace, want := range map[string]bool{
			"shop": true, "bank": true, "other": false, "kick-system": hook.Name != "guard.kick.dev" && hook.Name != "rollback.kick.dev",
		} {
			if got := s.Matches(labels.Set{corev1.LabelMetadataName: namespace}); got != want {
				t.Errorf("webhook %s is called for namespace %s: %t", hook.Name, namespace, got)
			}
		}
	}
}

// In Argo CD's namespaces, KICK reads only GitOps objects and their settings.
func TestWatchNamespacesAllowsReadsInArgoCDNamespaces(t *testing.T) {
	for name, test := range map[string]struct {
		values, flag string
		roles        []string
	}{
		"all namespaces":                {"", "argocd", nil},
		"some namespaces":               {`watchNamespaces: [shop]`, "", nil},
		"some namespaces and Argo CD's": {`{watchNamespaces: [shop], gitOps: {argoCDNamespaces: [argocd]}}`, "argocd", []string{"argocd"}},
	} {
		t.Run(name, func(t *testing.T) {
			all := standard(test.values).mustRender(t)
			if got := argument(only(t, all, anyOf[*appsv1.Deployment]), "--argocd-namespaces"); got != test.flag {
				t.Errorf("--argocd-namespaces is %q, want %q", got, test.flag)
			}
			var namespaces []string
			for _, o := range all {
				role, ok := o.(*rbacv1.Role)
				if !ok || role.Name != "kick-gitops" {
					continue
				}
				namespaces = append(namespaces, role.Namespace)
				for _, rule := range role.Rules {
					namedConfigMaps := slices.Equal(rule.Resources, []string{"configmaps"}) && len(rule.ResourceNames) > 0
					if rule.APIGroups[0] == "" && !namedConfigMaps {
						t.Errorf("KICK may %v %v of Argo CD", rule.Verbs, rule.Resources)
					}
				}
			}
			if !slices.Equal(namespaces, test.roles) {
				t.Errorf("Roles are in %q, want %q", namespaces, test.roles)
			}
		})
	}
}

func TestMetricsNeedAuthorization(t *testing.T) {
	for name, test := range map[string]struct {
		values, address, auth string
		served                bool
	}{
		"all namespaces":             {"", ":8443", "true", true},
		"anyone":                     {`metrics: {access: Anyone}`, ":8443", "false", true},
		"none":                       {`metrics: {access: None}`, "0", "", false},
		"some namespaces":            {`watchNamespaces: [shop]`, "0", "", false},
		"some namespaces and anyone": {`{watchNamespaces: [shop], metrics: {access: Anyone}}`, ":8443", "false", true},
	} {
		t.Run(name, func(t *testing.T) {
			all := standard(test.values).mustRender(t)
			d := only(t, all, anyOf[*appsv1.Deployment])
			if got := argument(d, "--metrics-bind-address"); got != test.address {
				t.Errorf("metrics are at %q, want %q", got, test.address)
			}
			if got := argument(d, "--metrics-auth"); got != test.auth {
				t.Errorf("--metrics-auth is %q, want %q", got, test.auth)
			}
			service := slices.ContainsFunc(all, func(o runtime.Object) bool {
				s, ok := o.(*corev1.Service)
				return ok && s.Name == "kick-metrics"
			})
			if service != test.served || (containerPort(d.Spec.Template, "metrics") != 0) != test.served {
				t.Errorf("Service and port are there: %t, want %t", service, test.served)
			}
		})
	}
}

func TestUserPermissionsAggregateToTheDefaultRoles(t *testing.T) {
	all := standard("").mustRender(t)
	for name, joins := range map[string]string{"kick-view": "view edit admin", "kick-edit": "edit admin", "kick-restart": "", "kick-override": ""} {
		t.Run(name, func(t *testing.T) {
			role := only(t, all, func(r *rbacv1.ClusterRole) bool { return r.Name == name })
			for _, into := range []string{"view", "edit", "admin"} {
				joined := role.Labels["rbac.authorization.k8s.io/aggregate-to-"+into] == "true"
				if want := slices.Contains(strings.Fields(joins), into); joined != want {
					t.Errorf("joins %s: %t, want %t", into, joined, want)
				}
			}
			for _, rule := range role.Rules {
				if overrides := slices.Contains(rule.Verbs, "override"); overrides != (name == "kick-override") ||
					slices.Contains(rule.Verbs, "*") {
					t.Errorf("grants %v", rule.Verbs)
				}
			}
		})
	}
}

func TestUsersMayWatchWhatTheyMayList(t *testing.T) {
	for _, mode := range []string{"", "watchNamespaces: [shop]\n"} {
		all := standard(mode + "secretsStoreCSI: {enabled: true}").mustRender(t)
		for _, role := range []string{"kick-view", "kick-edit", "kick-restart"} {
			resources := map[string][]string{}
			for _, grant := range grants(all, role) {
				verb, resource, _ := strings.Cut(grant, " ")
				resources[verb] = append(resources[verb], resource)
			}
			if len(resources["list"]) == 0 || !slices.Equal(resources["list"], resources["watch"]) {
				t.Errorf("%s%s may list %v, and watch %v", mode, role, resources["list"], resources["watch"])
			}
		}
	}
}

// Only the webhook checks the permission to override.
func TestWithoutTheWebhookEditorsCannotWriteRequests(t *testing.T) {
	for values, want := range map[string]bool{"": true, `webhook: {enabled: false}`: false} {
		role := only(t, standard(values).mustRender(t), func(r *rbacv1.ClusterRole) bool { return r.Name == "kick-edit" })
		writes := map[string]bool{}
		for _, rule := range role.Rules {
			for _, resource := range rule.Resources {
				for _, verb := range []string{"create", "patch", "update"} {
					writes[resource] = writes[resource] || slices.Contains(rule.Verbs, verb)
				}
			}
		}
		if writes["kickrequests"] != want || !writes["kickpolicies"] {
			t.Errorf("with %q it gives the permission to write %v", values, writes)
		}
	}
}

func TestWatchNamespacesCreatesUserRoles(t *testing.T) {
	all := standard(`watchNamespaces: [shop]`).mustRender(t)
	for _, name := range []string{"kick-view", "kick-edit", "kick-restart", "kick-override"} {
		role := only(t, all, func(r *rbacv1.Role) bool { return r.Name == name && r.Namespace == "shop" })
		reads := slices.ContainsFunc(role.Rules, func(rule rbacv1.PolicyRule) bool { return slices.Contains(rule.Verbs, "list") })
		if reads == (name == "kick-override") {
			t.Errorf("whether %s permits reading: %t", name, reads)
		}
	}
}

func TestTheNetworkPolicyOpensTheWebhookToAllAndTheMetricsToSome(t *testing.T) {
	all := standard(`networkPolicy: {enabled: true, metricsFrom: [{namespaceSelector: {matchLabels: {team: ops}}}]}`).mustRender(t)
	spec := only(t, all, anyOf[*networkingv1.NetworkPolicy]).Spec
	if !selector(t, &spec.PodSelector).Matches(labels.Set(only(t, all, anyOf[*appsv1.Deployment]).Spec.Template.Labels)) {
		t.Error("it does not select the Pods")
	}
	open := map[string]int{}
	for _, rule := range spec.Ingress {
		open[rule.Ports[0].Port.StrVal] = len(rule.From)
	}
	if open["webhook"] != 0 || open["metrics"] != 1 || len(open) != 2 {
		t.Errorf("peers by port: %v", open)
	}
	if !slices.Equal(spec.PolicyTypes, []networkingv1.PolicyType{networkingv1.PolicyTypeIngress}) {
		t.Errorf("the policy types are %v, want no limit on egress", spec.PolicyTypes)
	}
}

func TestCommonLabelsAreOnEverything(t *testing.T) {
	for _, o := range standard(`commonLabels: {cost: low, app.kubernetes.io/name: other}`).mustRender(t) {
		m := metaOf(t, o)
		if m.GetLabels()["cost"] != "low" || m.GetLabels()["app.kubernetes.io/name"] != "kick" {
			t.Errorf("%T %s has labels %v", o, m.GetName(), m.GetLabels())
		}
	}
}
