package migrate_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

func TestAutoReloadAllBecomesOnePolicy(t *testing.T) {
	cluster := migrate.Cluster{
		ClusterWide: true, Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"autoReloadAll": true, "namespacesToIgnore": ["kube-system"]}`)},
		Workloads: []migrate.Workload{workload("Deployment", "web", nil, inNamespace("shop")), workload("Deployment", "web", nil, inNamespace("bank"))},
	}
	expect := func(policies int, excluded string) {
		t.Helper()
		output := migrationYAML(t, cluster)
		if strings.Count(output, "kind: ClusterKickPolicy") != 1 || strings.Count(output, "kind: KickPolicy") != policies ||
			!strings.Contains(output, "operator: NotIn, values: "+excluded) {
			t.Errorf("want one cluster policy without %s, and %d others:\n%s", excluded, policies, output)
		}
	}
	expect(0, "[kube-system]")
	cluster.Workloads = append(cluster.Workloads, workload("Deployment", "vault", set{auto: "false"}, inNamespace("bank")))
	expect(1, "[bank, kube-system]")
}
