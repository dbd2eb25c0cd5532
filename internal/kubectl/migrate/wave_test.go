package migrate_test

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

func TestThePolicyForWaveCoversOnlyTheNamespacesThatWaveWatches(t *testing.T) {
	const restricted = "operator: In, values: [a, shop]"
	for commandLine, want := range map[string]bool{
		"--namespaces=shop,a": true, "-namespaces a,shop": true, "--namespaces=b --namespaces=shop,a": true,
		"--namespaces=": false, "--namespaces=$(UNKNOWN)": false, "": false,
	} {
		deployment := &appsv1.Deployment{}
		deployment.Spec.Template.Spec.Containers = []corev1.Container{{Image: "quay.io/wave-k8s/wave:v0.11.0", Args: strings.Fields(commandLine)}}
		annotated := set{wave: "true"}
		cluster := migrate.Cluster{
			ClusterWide: true, Waves: migrate.FindWaves([]*appsv1.Deployment{deployment}),
			Workloads: []migrate.Workload{workload("Deployment", "web", annotated), workload("Deployment", "far", annotated, inNamespace("bank"))},
		}
		output := unwrapComments(yamlOf(t, migrate.ByAnnotations(cluster)))
		if strings.Contains(output, restricted) != want || strings.Contains(output, "bank/deployment/far: annotated, but Wave") != want {
			t.Errorf("%q: want a restricted policy: %t\n%s", commandLine, want, output)
		}
		if byLabels := migrationYAML(t, cluster); strings.Contains(byLabels, "namespace: bank") == want {
			t.Errorf("%q: want a policy for the namespace bank: %t\n%s", commandLine, !want, byLabels)
		}
	}
}
