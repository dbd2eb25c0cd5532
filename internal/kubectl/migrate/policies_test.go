package migrate_test

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

func TestThePoliciesSelectExactlyWhatIsCovered(t *testing.T) {
	on := set{auto: "true"}
	off := set{auto: "false"}
	slow := set{auto: "true", pause: "10s"}
	managed := func(value string) func(*migrate.Workload) { return labelled(migrate.ManagedLabel, value) }
	for name, tc := range map[string]struct {
		workloads []migrate.Workload
		covered   []string
	}{
		"by one label": {[]migrate.Workload{workload("Deployment", "web", on), workload("Deployment", "api", off)}, []string{"deployment/web"}},
		"one label for both": {[]migrate.Workload{
			workload("Deployment", "web", on, labelled("app", "x")), workload("Deployment", "api", off, labelled("app", "x")),
		}, []string{"deployment/web"}},
		"without labels": {[]migrate.Workload{workload("Deployment", "web", on, withoutLabels), workload("Deployment", "api", off, withoutLabels)}, []string{"deployment/web"}},
		"labelled before": {[]migrate.Workload{
			workload("Deployment", "web", on, managed("true")), workload("Deployment", "api", off, withoutLabels),
		}, []string{"deployment/web"}},
		"another labelled before": {[]migrate.Workload{
			workload("Deployment", "web", on, withoutLabels), workload("Deployment", "api", off, managed("true")),
		}, []string{"deployment/web"}},
		"all labelled before": {[]migrate.Workload{
			workload("Deployment", "web", on, managed("true")), workload("Deployment", "api", off, managed("true")),
		}, []string{"deployment/web"}},
		"a pause": {[]migrate.Workload{
			workload("Deployment", "web", slow, withoutLabels), workload("Deployment", "api", on, withoutLabels), workload("Deployment", "old", off, withoutLabels),
		}, []string{"deployment/api", "deployment/web"}},
		"none can be told from a Rollout": {[]migrate.Workload{workload("Deployment", "web", on, withoutLabels), workload("Rollout", "api", on, withoutLabels)},
			[]string{"deployment/web"}},
		"Wave and Reloader": {[]migrate.Workload{workload("Deployment", "web", on, withoutLabels), workload("Deployment", "api", set{auto: "false", wave: "true"}, withoutLabels)},
			[]string{"deployment/api", "deployment/web"}},
	} {
		for triggers, options := range map[string]string{
			"annotations": `{}`, "annotations and labels of sources": `{"resourceSelectors": ["tier=db"]}`, "auto-reload-all": `{"autoReloadAll": true}`,
		} {
			t.Run(name+", by "+triggers, func(t *testing.T) {
				output := migrationYAML(t, migrate.Cluster{Workloads: tc.workloads, Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, options)}})
				// Each workload is selected once, so that none gets the pause of another.
				names := selected(t, output, tc.workloads)
				slices.Sort(names)
				if !slices.Equal(names, tc.covered) {
					t.Errorf("%v are selected, want %v:\n%s", names, tc.covered, output)
				}
			})
		}
	}
}

func TestAutoReloadAllSelectsFutureWorkloads(t *testing.T) {
	for name, edit := range map[string]func(*migrate.Workload){"labelled": func(*migrate.Workload) {}, "without labels": withoutLabels} {
		output := migrationYAML(t, migrate.Cluster{
			Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"autoReloadAll": true}`)},
			Workloads: []migrate.Workload{workload("Deployment", "web", nil, edit), workload("Deployment", "old", set{auto: "false"}, edit)},
		})
		if later := workload("Deployment", "later", nil); len(selected(t, output, []migrate.Workload{later})) != 1 {
			t.Errorf("%s: not selected by\n%s", name, output)
		}
	}
}

func TestAPolicyThatExistsIsNotReplacedByAnother(t *testing.T) {
	web := workload("Deployment", "web", set{auto: "true"})
	first := migrationYAML(t, migrate.Cluster{Workloads: []migrate.Workload{web}})
	stored := func(edit func(*v1alpha1.KickPolicy)) v1alpha1.KickPolicy {
		t.Helper()
		_, document, _ := strings.Cut(first, "---\n")
		var object v1alpha1.KickPolicy
		content := map[string]any{}
		if err := yaml.Unmarshal([]byte(document), &content); err != nil {
			t.Fatal(err)
		}
		policySchema, err := schema()
		if err != nil {
			t.Fatal(err)
		}
		policySchema.Check(t.Context(), content) // It sets the defaults.
		encoded, err := yaml.Marshal(content)
		if err != nil {
			t.Fatal(err)
		}
		if err := yaml.Unmarshal(encoded, &object); err != nil {
			t.Fatal(err)
		}
		edit(&object)
		return object
	}
	for name, tc := range map[string]struct {
		edit func(*v1alpha1.KickPolicy)
		want string
	}{
		"the same":                {func(*v1alpha1.KickPolicy) {}, "reload"},
		"one with a window":       {func(p *v1alpha1.KickPolicy) { p.Spec.Schedule.Windows = make([]v1alpha1.Window, 1) }, "reload-2"},
		"one that selects others": {func(p *v1alpha1.KickPolicy) { p.Spec.Discovery.WorkloadSelector.MatchLabels = set{"a": "b"} }, "reload-2"},
		"another of another namespace": {func(p *v1alpha1.KickPolicy) {
			p.Spec.Suspend = true
			p.Namespace = "office"
		}, "reload"},
		"another under a name that is free": {func(p *v1alpha1.KickPolicy) {
			p.Spec.Suspend = true
			p.Name = "nights"
		}, "reload"},
	} {
		t.Run(name, func(t *testing.T) {
			existing := stored(tc.edit)
			output := migrationYAML(t, migrate.Cluster{Workloads: []migrate.Workload{web}, Policies: []v1alpha1.Policy{&existing}})
			if !strings.Contains(output, "name: "+tc.want+"\n") || strings.Contains(output, "already exist") == (name == "the same") {
				t.Errorf("want the name %s, and a comment on any other policy:\n%s", tc.want, output)
			}
		})
	}
}

func TestPausePeriodBecomesQuietPeriod(t *testing.T) {
	for period, want := range map[string]string{"5m": "5m0s", "1500ms": "1.5s", "300ms": "1s", "2562047h47m": "876600h0m0s"} {
		web := workload("Deployment", "web", set{auto: "true", pause: period})
		c := migrate.Cluster{Workloads: []migrate.Workload{web}}
		var object v1alpha1.KickPolicy
		if err := yaml.Unmarshal([]byte(strings.Split(migrationYAML(t, c), "---\n")[1]), &object); err != nil {
			t.Fatal(err)
		}
		parsed, _ := policy.Parse(&object)
		if parsed.QuietPeriod.String() != want || parsed.MaxQuiet != parsed.QuietPeriod || parsed.MinInterval != 0 {
			t.Errorf("%s: quiet %s of at most %s, interval %s", period, parsed.QuietPeriod, parsed.MaxQuiet, parsed.MinInterval)
		}
		if output := migrationYAML(t, c); len(selected(t, output, c.Workloads)) != 1 {
			t.Errorf("%s: not selected by\n%s", period, output)
		}
	}
}

func TestKicksOwnNamespaceGetsNoPolicy(t *testing.T) {
	output := migrationYAML(t, migrate.Cluster{Workloads: []migrate.Workload{workload("Deployment", "web", set{auto: "true"})}, KickNamespace: "shop"})
	if strings.Contains(output, "kind: KickPolicy") || !strings.Contains(output, "shop/deployment/web: KICK does not manage workloads in its own") {
		t.Error(output)
	}
}

func TestAWorkloadBelongsToTheReloaderThatRestartsIt(t *testing.T) {
	elsewhere := reloaderFromMetaInfo(t, `{"namespacesToIgnore": ["shop"]}`)
	renamed := reloaderFromMetaInfo(t, `{"reloaderAutoAnnotation": "acme.com/auto"}`)
	defaults := reloaderFromMetaInfo(t, `{}`)
	web := workload("Deployment", "web", set{auto: "true"})
	for name, reloaders := range map[string][]migrate.Reloader{
		"first": {defaults, renamed, elsewhere}, "in the middle": {elsewhere, defaults, renamed}, "last": {renamed, elsewhere, defaults},
	} {
		output := migrationYAML(t, migrate.Cluster{
			Workloads: []migrate.Workload{web}, Reloaders: reloaders, Namespaces: map[string]labels.Set{"shop": nil},
		})
		if len(selected(t, output, []migrate.Workload{web})) != 1 || strings.Contains(output, "Reloader ignores") || strings.Contains(output, "another name") {
			t.Errorf("%s:\n%s", name, output)
		}
	}
}

func TestASourceIsLeftOutWhereNoToolRestartsForIt(t *testing.T) {
	noise := secretNamed("noise")
	for name, tc := range map[string]struct {
		other    migrate.Workload
		commands int
	}{
		"Reloader alone":                  {workload("Deployment", "api", set{auto: "true"}, reads(noise)), 1},
		"Wave, too":                       {workload("Deployment", "api", set{wave: "true"}, reads(noise)), 0},
		"Wave, for what does not read it": {workload("Deployment", "api", set{wave: "true"}), 1},
	} {
		t.Run(name, func(t *testing.T) {
			output := migrationYAML(t, migrate.Cluster{
				Workloads: []migrate.Workload{workload("Deployment", "web", set{auto: "true"}), tc.other},
				Sources:   sources{"shop": {noise: {Annotations: set{"reloader.stakater.com/ignore": "true"}}}},
			})
			if strings.Count(output, "kubectl label secret/noise") != tc.commands || strings.Count(output, "shop/secret/noise:") != 1-tc.commands {
				t.Error(output)
			}
		})
	}
}
