package migrate_test

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

func TestAReloaderThatRestartsEverythingBecomesOneObject(t *testing.T) {
	cluster := migrate.Cluster{
		Whole: true, Reloaders: []migrate.Reloader{published(t, `{"autoReloadAll": true, "namespacesToIgnore": ["kube-system"]}`)},
		Workloads: []migrate.Workload{workload("Deployment", "web", nil, in("shop")), workload("Deployment", "web", nil, in("bank"))},
	}
	expect := func(policies int, excluded string) {
		t.Helper()
		printed := written(t, cluster)
		if strings.Count(printed, "kind: ClusterKickPolicy") != 1 || strings.Count(printed, "kind: KickPolicy") != policies ||
			!strings.Contains(printed, "operator: NotIn, values: "+excluded) {
			t.Errorf("want one cluster policy without %s, and %d others:\n%s", excluded, policies, printed)
		}
	}
	expect(0, "[kube-system]")
	cluster.Workloads = append(cluster.Workloads, workload("Deployment", "vault", set{auto: "false"}, in("bank")))
	expect(1, "[bank, kube-system]")
}
