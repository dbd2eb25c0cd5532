package migrate_test

import (
	"encoding/json"
	"maps"
	"strings"
	"sync"
	"testing"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/crdschema"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
	"github.com/kick-dev/kick/internal/testing/golden"
)

type set = map[string]string

const (
	auto      = "reloader.stakater.com/auto"
	search    = "reloader.stakater.com/search"
	secret    = "secret.reloader.stakater.com/reload"
	configMap = "configmap.reloader.stakater.com/reload"
	pause     = "deployment.reloader.stakater.com/pause-period"
	wave      = "wave.pusher.com/update-on-config-change"
)

// workload reads the Secret db and the ConfigMap settings.
func workload(kind, name string, annotations set, edits ...func(*migrate.Workload)) migrate.Workload {
	w := migrate.Workload{
		Namespace: "shop", Kind: kind, Name: name, Labels: set{"app": name}, Annotations: annotations,
		Consumes: []sourceref.Source{{Kind: v1alpha1.Secret, Name: "db"}, {Kind: v1alpha1.ConfigMap, Name: "settings"}},
	}
	for _, edit := range edits {
		edit(&w)
	}
	return w
}

func labelled(key, value string) func(*migrate.Workload) {
	return func(w *migrate.Workload) { w.Labels = set{key: value} }
}

func withoutLabels(w *migrate.Workload) { w.Labels = nil }

func onTemplate(annotations set) func(*migrate.Workload) {
	return func(w *migrate.Workload) { w.TemplateAnnotations = annotations }
}

func reads(sources ...sourceref.Source) func(*migrate.Workload) {
	return func(w *migrate.Workload) { w.Consumes = sources }
}

func inNamespace(namespace string) func(*migrate.Workload) {
	return func(w *migrate.Workload) { w.Namespace = namespace }
}

type sources = map[string]map[sourceref.Source]migrate.Source

func secretNamed(name string) sourceref.Source {
	return sourceref.Source{Kind: v1alpha1.Secret, Name: name}
}

var settings = sourceref.Source{Kind: v1alpha1.ConfigMap, Name: "settings"}

// reloaderFromMetaInfo is a running Reloader 1 that has published these options, as JSON.
func reloaderFromMetaInfo(t *testing.T, options string) migrate.Reloader {
	t.Helper()
	return installation{image: imageV1, info: set{"reloaderOptions": options}}.find(t)[0]
}

func migrationYAML(t *testing.T, c migrate.Cluster) string {
	t.Helper()
	return yamlOf(t, migrate.ByLabels(c))
}

func yamlOf(t *testing.T, m *migrate.Migration) string {
	t.Helper()
	var out strings.Builder
	if err := m.WriteYAML(&out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// unwrapComments returns the output with each comment on one line.
func unwrapComments(written string) string { return strings.ReplaceAll(written, "\n#   ", " ") }

var schema = sync.OnceValues(func() (*crdschema.Schema, error) { return crdschema.Of("KickPolicy") })

// documents returns the printed policies, which may be the items of a List.
func documents(t *testing.T, output string) []string {
	t.Helper()
	found := strings.Split(output, "---\n")[1:]
	if !strings.Contains(output, "\nkind: List\n") {
		return found
	}
	var list struct{ Items []json.RawMessage }
	if err := yaml.Unmarshal([]byte(found[0]), &list); err != nil {
		t.Fatal(err)
	}
	found = nil
	for _, item := range list.Items {
		found = append(found, string(item))
	}
	return found
}

// selected are the workloads that the printed policies select, labels of printed commands included. Each policy has to be one that
// KICK admits.
func selected(t *testing.T, output string, workloads []migrate.Workload) []string {
	t.Helper()
	policySchema, err := schema()
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, w := range workloads {
		after := labels.Set{}
		maps.Copy(after, w.Labels)
		if _, command, ok := strings.Cut(output, "kubectl label "+w.String()+" -n "+w.Namespace+" "); ok {
			key, value, _ := strings.Cut(strings.Fields(command)[0], "=")
			after[key] = value
		}
		for _, document := range documents(t, output) {
			var object v1alpha1.KickPolicy
			content := map[string]any{}
			if err := yaml.UnmarshalStrict([]byte(document), &object); err != nil {
				t.Fatalf("%v in %s", err, document)
			}
			if err := yaml.Unmarshal([]byte(document), &content); err != nil {
				t.Fatal(err)
			}
			if errs := policySchema.Check(t.Context(), content); len(errs) > 0 {
				t.Fatalf("%v in %s", errs.ToAggregate(), document)
			}
			parsed, errs := policy.Parse(&object)
			if len(errs) > 0 {
				t.Fatalf("%v in %s", errs.ToAggregate(), document)
			}
			restarted := w.Kind == "Deployment" || w.Kind == "StatefulSet" || w.Kind == "DaemonSet"
			if restarted && w.Namespace == object.Namespace && parsed.SelectsWorkload(policy.Workload{Kind: v1alpha1.Deployment, Labels: after}) {
				names = append(names, w.String())
			}
		}
	}
	return names
}

func TestTheOutputOfAMigration(t *testing.T) {
	for name, c := range map[string]migrate.Cluster{
		"nothing": {Workloads: []migrate.Workload{workload("Deployment", "web", nil)}},
		"all of the namespace": {Workloads: []migrate.Workload{
			workload("Deployment", "web", set{auto: "true"}), workload("DaemonSet", "agent", set{wave: "true"}),
		}},
		"some of the namespace": {Workloads: []migrate.Workload{
			workload("Deployment", "web", set{auto: "true"}), workload("Deployment", "api", set{auto: "true"}), workload("StatefulSet", "orders", nil),
		}},
		"no label tells them apart": {Workloads: []migrate.Workload{
			workload("Deployment", "web", set{auto: "true"}, withoutLabels), workload("Deployment", "api", nil, withoutLabels),
		}},
		"named sources": {
			Workloads: []migrate.Workload{workload("Deployment", "web", set{secret: "d.*, licence"})},
			Sources:   sources{"shop": {secretNamed("db"): {}, secretNamed("dns"): {}}},
		},
		"a pause": {Workloads: []migrate.Workload{
			workload("Deployment", "web", set{auto: "true", pause: "5m"}), workload("Deployment", "api", set{auto: "true"}),
		}},
		"what has no equivalent": {Workloads: []migrate.Workload{
			workload("Deployment", "web", set{
				auto: "true", "reloader.stakater.com/new-thing": "yes", "reloader.stakater.com/rollout-strategy": "restart", pause: "soon",
				wave: "true", "wave.pusher.com/extra-secrets": "other/licence",
			}, onTemplate(set{"wave.pusher.com/config-hash": "abc"}),
				reads(sourceref.Source{Kind: v1alpha1.Secret, Name: "db"}, sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: "vault"})),
			workload("CronJob", "report", set{auto: "true"}), workload("CronJob", "stock", set{auto: "true"}),
			workload("Job", "import", set{auto: "true"}), workload("Rollout", "front", set{auto: "true"}),
		}},
		"ignored sources": {
			Workloads: []migrate.Workload{workload("Deployment", "web", set{auto: "true"})},
			Sources: sources{"shop": {
				secretNamed("noise"): {Annotations: set{"reloader.stakater.com/ignore": "true"}},
				secretNamed("db"):    {Annotations: set{"reloader.stakater.com/ignore": "yes"}},
			}},
		},
		"whatever is not left out": {
			Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"autoReloadAll": true}`)},
			Workloads: []migrate.Workload{
				workload("Deployment", "web", nil), workload("Deployment", "api", nil, withoutLabels), workload("StatefulSet", "orders", set{auto: "false"}),
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			output := migrationYAML(t, c)
			golden.Compare(t, strings.ReplaceAll(name, " ", "-"), output)
			selected(t, output, c.Workloads)
		})
	}
}
