package migrate_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
	"github.com/kick-dev/kick/internal/testing/golden"
)

func TestTheOutputOfAMigrationThatHonours(t *testing.T) {
	in := func(namespace string) func(*migrate.Workload) {
		return func(w *migrate.Workload) { w.Namespace = namespace }
	}
	borrowing := func(lender string) func(*migrate.Workload) {
		return func(w *migrate.Workload) { w.Lender = lender }
	}
	web, class := workload("Deployment", "web", set{auto: "true"}), deps.Source{Kind: v1alpha1.SecretProviderClass, Name: "vault"}
	for name, c := range map[string]migrate.Cluster{
		"honor-plain":         {Whole: true, Workloads: []migrate.Workload{web, workload("Deployment", "api", set{secret: "licence,tls-.*"})}},
		"honor-one-namespace": {Workloads: []migrate.Workload{web, workload("Deployment", "free", nil)}},
		"honor-gaps": {Whole: true, Reserved: "kick-system", Workloads: []migrate.Workload{
			workload("Deployment", "slow", set{auto: "true", pause: "5m"}), workload("Deployment", "vault", set{auto: "true"}, reads(class)),
			workload("Deployment", "typo", set{auto: "yes"}), workload("Deployment", "own", set{auto: "true"}, in("kick-system")),
			workload("DaemonSet", "agent", set{wave: "true", "wave.pusher.com/extra-secrets": "shop/near,other/far"}),
			workload("Rollout", "front", set{auto: "true"}), workload("Job", "import", set{auto: "true"}),
			workload("CronJob", "nightly", nil, onTemplate(set{secret: "db"})),
		}},
		"honor-flags": {
			Whole: true, Namespaces: map[string]labels.Set{"shop": {"reload": "on"}, "bank": {}},
			Reloaders: []migrate.Reloader{published(t, `{"autoReloadAll": true, "namespaceSelectors": ["reload=on"],
				"namespacesToIgnore": ["lab"], "resourceSelectors": ["tier=db"], "resourcesToIgnore": ["configMaps"]}`)},
			Workloads: []migrate.Workload{
				web, workload("Deployment", "plain", nil), workload("Rollout", "front", set{auto: "true"}),
				workload("Deployment", "ignored", set{auto: "true"}, in("bank")), workload("Deployment", "waved", set{wave: "true"}, in("bank")),
			},
		},
		"honor-lent": {Workloads: []migrate.Workload{
			web, workload("Rollout", "front", nil, borrowing("web")),
			workload("Deployment", "api", nil, onTemplate(set{auto: "true"})), workload("Rollout", "back", nil, borrowing("api")),
		}},
		"honor-webhook": {Whole: true, Reloaders: []migrate.Reloader{published(t, `{"webhookUrl": "x"}`)}, Workloads: []migrate.Workload{web}},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			if err := migrate.Honoring(c).WriteYAML(&out); err != nil {
				t.Fatal(err)
			}
			golden.Compare(t, name, out.String())
		})
	}
}
