package chart

import (
	"slices"
	"strings"
	"testing"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

func TestAWrongValueFailsTheInstall(t *testing.T) {
	tests := map[string]struct{ values, want string }{
		"an unknown key":                   {`replica: 3`, "replica"},
		"an unknown key inside":            {`image: {name: x}`, "name"},
		"an unknown key in a list":         {`imagePullSecrets: [{secret: x}]`, "secret"},
		"a number as text":                 {`replicas: "2"`, "/replicas"},
		"a broken number":                  {`workers: 1.5`, "/workers"},
		"no worker":                        {`workers: 0`, "/workers"},
		"no request per second":            {`kubeAPI: {qps: 0}`, "/kubeAPI/qps"},
		"text for a switch":                {`leaderElection: {enabled: "yes"}`, "/leaderElection/enabled"},
		"a duration without a unit":        {`requestTTL: "24"`, "/requestTTL"},
		"a duration as a number":           {`requestTTL: 24`, "/requestTTL"},
		"a time of no length":              {`requestTTL: 0s`, "/requestTTL"},
		"a host with a dot at its end":     {`notifications: {allowedHosts: [hooks.example.com.]}`, "/notifications/allowedHosts/0"},
		"a port that is a name":            {`notifications: {allowedHosts: ["hooks.example.com:https"]}`, "/notifications/allowedHosts/0"},
		"a collector whose port is a name": {`tracing: {endpoint: "http://collector:otlp"}`, "/tracing/endpoint"},
		"a collector of no host":           {`tracing: {endpoint: "http://:4317"}`, "/tracing/endpoint"},
		"a host that is a URL":             {`notifications: {allowedHosts: ["https://a.test/path"]}`, "/notifications/allowedHosts/0"},
		"a Secret of no namespace":         {`notifications: {allowedSecrets: [hook]}`, "/notifications/allowedSecrets/0"},
		"a collector of no scheme":         {`tracing: {endpoint: "collector:4317"}`, "/tracing/endpoint"},
		"a collector with a path":          {`tracing: {endpoint: "http://a.test:4318/v1/traces"}`, "/tracing/endpoint"},
		"an unknown level":                 {`logging: {level: verbose}`, "/logging/level"},
		"an unknown pull policy":           {`image: {pullPolicy: Sometimes}`, "/image/pullPolicy"},
		"half a digest":                    {`image: {digest: "sha256:abc"}`, "/image/digest"},
		"a privileged port":                {`webhook: {port: 443}`, "/webhook/port"},
		"a port out of range":              {`metrics: {port: 65536}`, "/metrics/port"},
		"a name that is no name":           {`fullnameOverride: My_Kick`, "/fullnameOverride"},
		"a memory limit of no size":        {`resources: {limits: {memory: lots}}`, "/resources/limits/memory"},
		"a resource nobody knows":          {`resources: {limits: {mem: 1Gi}}`, "mem"},
		"a label that is a number":         {`podLabels: {build: 7}`, "/podLabels/build"},
		"a namespace twice":                {`watchNamespaces: [a, a]`, "/watchNamespaces"},
		"namespaces as text":               {`watchNamespaces: "a,b"`, "/watchNamespaces"},
		"a namespace that is none":         {`watchNamespaces: [Shop]`, "/watchNamespaces/0"},
		"another way to the metrics":       {`metrics: {access: Everybody}`, "/metrics/access"},
		"a CA that is none":                {`webhook: {existingSecret: x, caBundle: "-----BEGIN RSA PRIVATE KEY-----"}`, "/webhook/caBundle"},
		"an issuer without a name":         {`certManager: {issuerRef: {kind: ClusterIssuer}}`, "/certManager/issuerRef"},
		"a budget for no drain":            {`podDisruptionBudget: {maxUnavailable: 0}`, "/podDisruptionBudget/maxUnavailable"},
		"a variable without a name":        {`extraEnv: [{value: x}]`, "/extraEnv/0"},
		"a volume of the chart":            {`extraVolumes: [{name: webhook-certs, emptyDir: {}}]`, "/extraVolumes/0/name"},
		"a mount without a path":           {`extraVolumeMounts: [{name: ca}]`, "/extraVolumeMounts/0"},
		"one toleration, not a list":       {`tolerations: {key: a}`, "/tolerations"},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := release{name: "kick", namespace: "kick-system", values: test.values}.render(t)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%s: error is %v, want one that names %s", test.values, err, test.want)
			}
		})
	}
}

func TestInvalidValuesAreRefusedInOneSentence(t *testing.T) {
	tests := map[string]struct {
		release release
		want    string
	}{
		"an issuer without cert-manager": {
			release{noCertManager: true, values: `certManager: {issuerRef: {name: a}}`}, "does not serve cert-manager.io/v1",
		},
		"an issuer that is never used": {release{values: `certManager: {use: Never, issuerRef: {name: a}}`}, "certManager.use is Never"},
		"a cluster-wide permission that nobody asked for": {
			release{noCertManager: true, values: `watchNamespaces: [shop]`}, "grant it with certManager.use: Never",
		},
		"readers of open metrics": {
			release{values: `metrics: {access: Anyone, readers: [{name: a, namespace: b}]}`},
			"metrics.readers applies only with metrics.access: Authorized",
		},
		"a monitor of no metrics": {
			release{values: `metrics: {access: None, serviceMonitor: {enabled: true}}`}, "metrics.serviceMonitor.enabled needs the metrics endpoint",
		},
		"alerts about no metrics, of which one would fire for ever": {
			release{values: `{watchNamespaces: [shop], metrics: {prometheusRule: {enabled: true}}}`},
			"metrics.prometheusRule.enabled needs the metrics endpoint",
		},
		"two leaders": {
			release{values: `leaderElection: {enabled: false}`}, "replicas: 2 needs leaderElection.enabled: true",
		},
		"a Secret that nobody trusts": {
			release{values: `webhook: {existingSecret: cert}`}, "webhook.existingSecret needs webhook.caBundle",
		},
		"a CA of nothing": {release{values: `webhook: {caBundle: eA==}`}, "webhook.existingSecret, which is empty"},
		"reviews without a ClusterRole": {
			release{values: `{watchNamespaces: [a], metrics: {access: Authorized}}`}, "set Anyone",
		},
		"one port for two things": {release{values: `metrics: {port: 9443}`}, "webhook.port and metrics.port are both 9443"},
		"one port for the probes and the metrics": {
			release{values: `{webhook: {enabled: false}, metrics: {port: 8081}}`}, "metrics.port and health.port are both 8081",
		},
		"its own namespace": {release{values: `watchNamespaces: [kick-system]`}, `names "kick-system"`},
		"its own namespace, moved": {
			release{values: `{watchNamespaces: [shop], namespaceOverride: shop}`}, `names "shop"`,
		},
		"a memory limit in a unit that makes no sense": {
			release{values: `resources: {limits: {memory: 1000m}}`}, `"1000m"`,
		},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			test.release.name = "kick"
			test.release.namespace = "kick-system"
			_, err := test.release.render(t)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error is %v, want one that says %s", err, test.want)
			}
		})
	}
}

func TestTheChartWorksAsADependency(t *testing.T) {
	if _, err := (release{name: "shop", namespace: "shop", values: `global: {region: eu}`}).render(t); err != nil {
		t.Errorf("values that Helm passes down from a parent chart: %v", err)
	}
}

func isCRD(o runtime.Object) bool {
	_, ok := o.(*apiextensionsv1.CustomResourceDefinition)
	return ok
}

// removableValues are the values in which null removes a default, as in other charts, or leaves a flag at the manager's equal default.
var removableValues = []string{
	"resources", "podSecurityContext", "securityContext", "excludedNamespaces", "clusterPolicyReaders", "workers", "burst",
}

// A key with nothing after its colon is null, and Helm then removes the default too. That happens when its entries are commented out.
func TestAKeyWithoutAValueMeansItsDefaultOrIsNamedInTheError(t *testing.T) {
	chart, err := loaded()
	if err != nil {
		t.Fatal(err)
	}
	sorted := func(all manifests) []string {
		var texts []string
		for _, object := range all {
			if !isCRD(object) {
				text, _ := yaml.Marshal(object)
				texts = append(texts, string(text))
			}
		}
		return slices.Sorted(slices.Values(texts))
	}
	defaults := sorted(standard("").mustRender(t))
	var check func(section map[string]any, open, closing string)
	check = func(section map[string]any, open, closing string) {
		for key, value := range section {
			if slices.Contains(removableValues, key) {
				continue
			}
			values := open + key + ": " + closing
			all, err := standard(values).render(t)
			if err != nil && !strings.Contains(err.Error(), "'"+key+"'") {
				t.Errorf("%s: %v", values, err)
			} else if err == nil && !slices.Equal(sorted(all), defaults) {
				t.Errorf("%s differs from the default", values)
			}
			inner, _ := value.(map[string]any)
			check(inner, open+key+": {", "}"+closing)
		}
	}
	check(chart.Values, "", "")
	for _, values := range []string{"webhook: {enabled: false, guard: }", "workers:", "kubeAPI: {burst: }"} {
		if _, err := standard(values).render(t); err != nil {
			t.Errorf("%s needs no value: %v", values, err)
		}
	}
}
