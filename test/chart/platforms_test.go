package chart

import (
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

func onOpenShift(values string) release {
	r := standard(values)
	r.apiVersions = []string{"security.openshift.io/v1"}
	return r
}

func onGKE(values string) release {
	r := standard(values)
	r.kubeVersion = "v1.33.5-gke.1080000"
	return r
}

// reusing gives a release the defaults of a chart that knew no platforms.
func reusing(t *testing.T, r release) release {
	t.Helper()
	chart, err := loaded()
	if err != nil {
		t.Fatal(err)
	}
	r.reused = maps.Clone(chart.Values)
	for _, key := range []string{"platform", "podSecurityContext", "securityContext", "hostNetwork", "hostUsers", "dnsPolicy", "dnsConfig",
		"hostAliases", "runtimeClassName", "schedulerName", "deploymentAnnotations"} {
		delete(r.reused, key)
	}
	return r
}

func (r release) deployment(t *testing.T) *appsv1.Deployment {
	t.Helper()
	return only(t, r.mustRender(t), anyOf[*appsv1.Deployment])
}

// expectYAML compares a value with its expected YAML.
func expectYAML[T any](t *testing.T, got T, text string) {
	t.Helper()
	var want T
	if err := yaml.UnmarshalStrict([]byte(text), &want); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		shown, _ := yaml.Marshal(got)
		t.Errorf("got\n%swant %s", shown, text)
	}
}

func TestTheSecurityContextOfThePods(t *testing.T) {
	const (
		hardened = "runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}"
		fixed    = hardened + ", runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532"
		own      = hardened + ", runAsUser: 1000680000, runAsGroup: 0, fsGroup: 65532"
		ownIDs   = "podSecurityContext: {runAsUser: 1000680000, runAsGroup: 0}"
	)
	for name, test := range map[string]struct {
		release release
		want    string
	}{
		"by default":                 {standard(""), fixed},
		"on OpenShift":               {onOpenShift(""), hardened},
		"for OpenShift, by value":    {standard("platform: OpenShift"), hardened},
		"on OpenShift, not adapted":  {onOpenShift("platform: Kubernetes"), fixed},
		"on OpenShift, with an id":   {onOpenShift("podSecurityContext: {runAsUser: 65532}"), hardened + ", runAsUser: 65532"},
		"with other ids":             {standard(ownIDs), own},
		"without some keys":          {standard("podSecurityContext: {fsGroup: null, runAsGroup: null, seccompProfile: null}"), "runAsNonRoot: true, runAsUser: 65532"},
		"without any key":            {standard("podSecurityContext: null"), ""},
		"with older values":          {reusing(t, standard("")), fixed},
		"with older values and ids":  {reusing(t, standard(ownIDs)), own},
		"older values, on OpenShift": {reusing(t, standard("platform: OpenShift")), hardened},
	} {
		t.Run(name, func(t *testing.T) {
			pod := test.release.deployment(t).Spec.Template.Spec
			expectYAML(t, pod.SecurityContext, "{"+test.want+"}")
			forAll := *pod.Volumes[0].Secret.DefaultMode&0o004 != 0
			if hasGroup := pod.SecurityContext.FSGroup != nil; forAll == hasGroup {
				t.Errorf("the certificate is readable by any user: %t, and the Pod has an fsGroup: %t", forAll, hasGroup)
			}
		})
	}
}

func TestTheSecurityContextOfTheContainer(t *testing.T) {
	const (
		confined = "allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}"
		writable = "securityContext: {readOnlyRootFilesystem: false}"
	)
	for name, test := range map[string]struct {
		release release
		want    string
	}{
		"by default":             {standard(""), "privileged: false, readOnlyRootFilesystem: true"},
		"with older values":      {reusing(t, standard("")), "privileged: false, readOnlyRootFilesystem: true"},
		"with a changed key":     {standard(writable), "privileged: false, readOnlyRootFilesystem: false"},
		"older values and a key": {reusing(t, standard(writable)), "privileged: false, readOnlyRootFilesystem: false"},
		"without a key":          {standard("securityContext: {privileged: null}"), "readOnlyRootFilesystem: true"},
	} {
		t.Run(name, func(t *testing.T) {
			expectYAML(t, test.release.deployment(t).Spec.Template.Spec.Containers[0].SecurityContext, "{"+confined+", "+test.want+"}")
		})
	}
}

func TestWhoMayReadClusterPolicies(t *testing.T) {
	const everybody = "system:authenticated"
	byGroup := standard("")
	byGroup.apiVersions = []string{"networking.gke.io/v1"}
	for name, test := range map[string]struct {
		release release
		want    string
	}{
		"by default":            {standard(""), everybody},
		"on GKE":                {onGKE(""), ""},
		"on GKE, by its API":    {byGroup, ""},
		"for GKE, by value":     {standard("platform: GKE"), ""},
		"on GKE, with a group":  {onGKE("userRoles: {clusterPolicyReaders: [staff]}"), "staff"},
		"on GKE, with everyone": {onGKE(`userRoles: {clusterPolicyReaders: ["` + everybody + `"]}`), everybody},
		"with an empty list":    {standard("userRoles: {clusterPolicyReaders: []}"), ""},
		"with null":             {standard("userRoles: {clusterPolicyReaders: null}"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			var groups []string
			for _, o := range test.release.mustRender(t) {
				if binding, is := o.(*rbacv1.ClusterRoleBinding); is && binding.RoleRef.Name == "kick-cluster-view" {
					for _, subject := range binding.Subjects {
						groups = append(groups, subject.Name)
					}
				}
			}
			if got := strings.Join(groups, ","); got != test.want {
				t.Errorf("bound to %q, want %q", got, test.want)
			}
		})
	}
}

func TestTheKustomizationBindsNothingToEverybody(t *testing.T) {
	text, err := os.ReadFile("../../config/manager/kick.yaml")
	if err != nil || strings.Contains(string(text), "system:authenticated") {
		t.Errorf("config/manager/kick.yaml names system:authenticated, or cannot be read: %v", err)
	}
}

func TestTheWebhookPortIsOneThatTheControlPlaneReaches(t *testing.T) {
	for name, test := range map[string]struct {
		release release
		want    int
	}{
		"by default":                   {standard(""), 9443},
		"on GKE":                       {onGKE(""), 10250},
		"on GKE, with a port":          {onGKE("webhook: {port: 9443}"), 9443},
		"on GKE, beside the kubelet's": {onGKE("hostNetwork: true"), 9443},
	} {
		d := test.release.deployment(t)
		flag := argument(d, "--webhook-port")
		port := int(d.Spec.Template.Spec.Containers[0].Ports[0].ContainerPort)
		if flag != strconv.Itoa(test.want) || port != test.want {
			t.Errorf("%s: the flag is %s and the port %d, want %d", name, flag, port, test.want)
		}
	}
}

func TestPodsOnTheHostNetworkResolveServicesAndNeedNoSpareNode(t *testing.T) {
	for values, want := range map[string]corev1.DNSPolicy{
		"hostNetwork: true":                       corev1.DNSClusterFirstWithHostNet,
		"{hostNetwork: true, dnsPolicy: Default}": corev1.DNSDefault,
	} {
		d := deployment(t, values)
		if pod := d.Spec.Template.Spec; !pod.HostNetwork || pod.DNSPolicy != want {
			t.Errorf("%s: hostNetwork is %t and dnsPolicy %q", values, pod.HostNetwork, pod.DNSPolicy)
		}
		expectYAML(t, d.Spec.Strategy.RollingUpdate, "{maxSurge: 0, maxUnavailable: 1}")
	}
	alone := deployment(t, "{hostNetwork: true, replicas: 1, leaderElection: {enabled: false}}")
	expectYAML(t, alone.Spec.Strategy, "type: Recreate")
}

func TestARegistryReplacesThatOfTheRepository(t *testing.T) {
	const mirror = "global: {imageRegistry: mirror.test}\n"
	for values, want := range map[string]string{
		mirror: "mirror.test/kick-dev/kick",
		"global: {imageRegistry: 'mirror.test:5000/ghcr/'}":             "mirror.test:5000/ghcr/kick-dev/kick",
		mirror + "image: {repository: team/kick}":                       "mirror.test/team/kick",
		mirror + "image: {repository: 'localhost:5000/kick'}":           "mirror.test/kick",
		mirror + "image: {registry: own.test}":                          "own.test/kick-dev/kick",
		"image: {registry: a.test/ghcr, repository: a.test/ghcr/kick}":  "a.test/ghcr/kick",
		"{enabled: true, global: {imageRegistry: null, image: {a: b}}}": "ghcr.io/kick-dev/kick",
	} {
		if got := deployment(t, values).Spec.Template.Spec.Containers[0].Image; !strings.HasPrefix(got, want+":") {
			t.Errorf("%s: the image is %s, want %s", values, got, want)
		}
	}
}

func TestThePullSecretsOfAParentChartAreAdded(t *testing.T) {
	for _, global := range []string{"[own, parent]", "[{name: parent}]", "parent"} {
		pod := deployment(t, "{imagePullSecrets: [{name: own}], global: {imagePullSecrets: "+global+"}}").Spec.Template.Spec
		expectYAML(t, pod.ImagePullSecrets, "[{name: own}, {name: parent}]")
	}
}

func TestAPrometheusWithoutFileAccessGetsItsTokenFromASecret(t *testing.T) {
	own := overlay(t, monitored, "metrics: {serviceMonitor: {authorization: {credentials: {name: own, key: token}}}}")
	for secret, r := range map[string]release{"own": onOpenShift(own), "kick-scraper": onOpenShift(monitored)} {
		all := r.mustRender(t)
		expectYAML(t, path[[]any](t, named(t, all, "ServiceMonitor", ""), "spec", "endpoints")[0],
			"{port: metrics, scheme: https, tlsConfig: {insecureSkipVerify: true}, authorization: {credentials: {key: token, name: "+secret+"}}}")
	}
	all := onOpenShift(monitored).mustRender(t)
	token := only(t, all, func(s *corev1.Secret) bool { return s.Name == "kick-scraper" })
	account := only(t, all, func(a *corev1.ServiceAccount) bool { return a.Name == token.Annotations[corev1.ServiceAccountNameKey] })
	reader := rbacv1.Subject{Kind: "ServiceAccount", Namespace: account.Namespace, Name: account.Name}
	binding := only(t, all, func(b *rbacv1.ClusterRoleBinding) bool { return slices.Contains(b.Subjects, reader) })
	if binding.RoleRef.Name != "kick-metrics" {
		t.Errorf("the token has the role %s", binding.RoleRef.Name)
	}
	for _, values := range []string{"", own} {
		if slices.ContainsFunc(onOpenShift(values).mustRender(t), func(o runtime.Object) bool { return metaOf(t, o).GetName() == token.Name }) {
			t.Errorf("%q: the chart creates a token that nobody uses", values)
		}
	}
}

func TestThePlainAlertRulesAreThoseOfTheChart(t *testing.T) {
	text, err := os.ReadFile(chartDir + "/files/alerts.yaml")
	if err != nil {
		t.Fatal(err)
	}
	ofOneRelease := strings.Replace(string(text), "kick_leader ", `kick_leader{namespace="kick-system"} `, 1)
	expectYAML(t, named(t, standard(monitored).mustRender(t), "PrometheusRule", "").Object["spec"], ofOneRelease)
}

func TestValuesWithWhichNoPodWouldWorkAreRefused(t *testing.T) {
	for values, want := range map[string]string{
		"platform: openshift":                            "/platform",
		"podSecurityContext: {runAsUsr: 1}":              "runAsUsr",
		"podSecurityContext: {fsGroup: '1000'}":          "/podSecurityContext/fsGroup",
		"securityContext: {fsGroup: 1}":                  "fsGroup",
		"securityContext: {runAsUser: 0}":                "contradicts runAsNonRoot",
		"podSecurityContext: {runAsUser: 0}":             "contradicts runAsNonRoot",
		"userRoles: {clusterPolicyReaders: staff}":       "/userRoles/clusterPolicyReaders",
		"dnsPolicy: None":                                "needs dnsConfig.nameservers",
		"{hostNetwork: true, hostUsers: false}":          "needs hostUsers: true",
		"{hostNetwork: true, webhook: {port: 10250}}":    "webhook.port: 10250 is a port of the kubelet",
		"global: {imageRegistry: 'https://mirror.test'}": "global.imageRegistry",
		"metrics: {access: Anyone, serviceMonitor: {authorization: {credentials: {name: a, key: b}}}}": "access is Anyone",
	} {
		if _, err := standard(values).render(t); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want one that says %s", values, err, want)
		}
	}
}
