package migrate_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
	"github.com/kick-dev/kick/internal/testing/golden"
)

func TestMigrationOutputWithHonor(t *testing.T) {
	references := func(name string) func(*migrate.Workload) {
		return func(w *migrate.Workload) { w.ReferencedDeployment = name }
	}
	web := workload("Deployment", "web", set{auto: "true"})
	class := sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: "vault"}
	for name, c := range map[string]migrate.Cluster{
		"honor-plain":         {ClusterWide: true, Workloads: []migrate.Workload{web, workload("Deployment", "api", set{secret: "licence,tls-.*"})}},
		"honor-one-namespace": {Workloads: []migrate.Workload{web, workload("Deployment", "free", nil)}},
		"honor-gaps": {ClusterWide: true, KickNamespace: "kick-system", Workloads: []migrate.Workload{
			workload("Deployment", "slow", set{auto: "true", pause: "5m"}), workload("Deployment", "vault", set{auto: "true"}, reads(class)),
			workload("Deployment", "typo", set{auto: "yes"}), workload("Deployment", "own", set{auto: "true"}, inNamespace("kick-system")),
			workload("DaemonSet", "agent", set{wave: "true", "wave.pusher.com/extra-secrets": "shop/near,other/far"}),
			workload("Rollout", "front", set{auto: "true"}), workload("Job", "import", set{auto: "true"}),
			workload("CronJob", "nightly", nil, onTemplate(set{secret: "db"})),
		}},
		"honor-flags": {
			ClusterWide: true, Namespaces: map[string]labels.Set{"shop": {"reload": "on"}, "bank": {}},
			Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"autoReloadAll": true, "namespaceSelectors": ["reload=on"],
				"namespacesToIgnore": ["lab"], "resourceSelectors": ["tier=db"], "resourcesToIgnore": ["configMaps"]}`)},
			Workloads: []migrate.Workload{
				web, workload("Deployment", "plain", nil), workload("Rollout", "front", set{auto: "true"}),
				workload("Deployment", "ignored", set{auto: "true"}, inNamespace("bank")), workload("Deployment", "waved", set{wave: "true"}, inNamespace("bank")),
			},
		},
		"honor-lent": {Workloads: []migrate.Workload{
			web, workload("Rollout", "front", nil, references("web")),
			workload("Deployment", "api", nil, onTemplate(set{auto: "true"})), workload("Rollout", "back", nil, references("api")),
		}},
		"honor-webhook": {ClusterWide: true, Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"webhookUrl": "x"}`)}, Workloads: []migrate.Workload{web}},
	} {
		t.Run(name, func(t *testing.T) {
			golden.Compare(t, name, yamlOf(t, migrate.ByAnnotations(c)))
		})
	}
}

func argoRollout(replicas int64, progressive bool) func(*migrate.Workload) {
	return func(w *migrate.Workload) {
		w.Kind = "Rollout"
		w.Downtime = replicas == 1
		w.Progressive = progressive
	}
}

func TestEachDifferenceNamesOnlyTheWorkloadsThatItConcerns(t *testing.T) {
	const strategy, exclude = "reloader.stakater.com/rollout-strategy", "secrets.exclude.reloader.stakater.com/reload"
	on := set{auto: "true"}
	web := func(annotations set, edits ...func(*migrate.Workload)) migrate.Workload {
		return workload("Deployment", "web", annotations, edits...)
	}
	for name, tc := range map[string]struct {
		image, flag string
		workload    migrate.Workload
		text        string
		reported    bool
	}{
		"one replica":                     {imageV1, "--is-Argo-Rollouts=true", web(on, argoRollout(1, false)), "rollout/web: each restart causes downtime", true},
		"two replicas":                    {imageV1, "--is-Argo-Rollouts=true", web(on, argoRollout(2, false)), "each restart causes downtime", false},
		"steps":                           {imageV1, "--is-Argo-Rollouts=true", web(on, argoRollout(2, true)), "rollout/web: Reloader sends a change through", true},
		"steps that Reloader skips":       {imageV1, "--is-Argo-Rollouts=true", web(set{auto: "true", strategy: "restart"}, argoRollout(2, true)), "canary steps", false},
		"Rollouts by the flag alone":      {imageV1, "--is-Argo-Rollouts=true", web(nil), "DaemonSet, Rollout]", true},
		"future Rollouts":                 {imageV1, "--is-Argo-Rollouts=true", web(nil), "restart.downtime: Accept lets KICK evict", true},
		"no Rollouts":                     {imageV1, "", web(on), "downtime", false},
		"a switch that 1 ignores":         {imageV1, "--is-Argo-Rollouts=True", web(on, argoRollout(1, false)), "downtime", false},
		"the upgrade":                     {imageV1, "--is-Argo-Rollouts=true", web(nil), "kick kick-*.tgz --namespace kick-system --reset-then-reuse-values", true},
		"deletions":                       {imageV1, "--reload-on-delete=true", web(on), "runs with --reload-on-delete. KICK does not restart", true},
		"deletions before any annotation": {imageV2, "--reload-on-delete=YES", web(nil), "runs with --reload-on-delete", true},
		"an ignored kind":                 {imageV2, "--ignored-workload-types=statefulsets", web(on), "kinds: [Deployment, DaemonSet]", true},
		"an ignored kind in the singular": {imageV2, "--ignored-workload-types=DAEMONSET,job", web(on), "kinds: [Deployment, StatefulSet]", true},
		"the last list of ignored kinds": {
			imageV2, "/manager --ignored-workload-types=deployments --ignored-workload-types=jobs", web(on), "kinds:", false,
		},
		"ignored Rollouts":          {imageV2, "/manager --is-Argo-Rollouts=1 --ignored-workload-types=rollouts", web(on), "downtime", false},
		"deletions under Wave":      {imageV1, "", web(set{wave: "true"}), "web: KICK does not restart a workload when its Secret or ConfigMap is deleted", true},
		"no deletions":              {imageV1, "", web(on), "is deleted", false},
		"creations":                 {imageV1, "", web(on), "web: KICK also restarts when", true},
		"creations under both":      {imageV1, "--reload-on-create=true", web(on), "KICK also restarts when", false},
		"the keys of Wave":          {imageV1, "", web(set{wave: "true"}), "granularity: Key, honor: [Wave]", true},
		"a lenient word, version 1": {imageV1, "", web(set{auto: "True"}), "version 2", false},
		"a lenient word, version 2": {imageV2, "", web(set{auto: "True"}), "web: KICK reads annotations as Reloader 1 does", true},
		"a plain word, version 2":   {imageV2, "", web(on), "web: KICK reads", false},
		"an exclusion apart":        {imageV2, "", web(set{exclude: "db"}, onTemplate(on)), "web: KICK reads annotations as Reloader 1 does", true},
	} {
		reloaders := installation{image: tc.image, args: []string{tc.flag}}.find(t)
		output := yamlOf(t, migrate.ByAnnotations(migrate.Cluster{ClusterWide: true, Reloaders: reloaders, Workloads: []migrate.Workload{tc.workload}}))
		if strings.Contains(unwrapComments(output), tc.text) != tc.reported {
			t.Errorf("%s: want %q in the output: %t\n%s", name, tc.text, tc.reported, output)
		}
	}
}

func TestNoModePromisesToRestartADeploymentBehindAWorkloadRef(t *testing.T) {
	front := workload("Rollout", "front", nil, func(w *migrate.Workload) { w.ReferencedDeployment = "web" })
	c := migrate.Cluster{Workloads: []migrate.Workload{workload("Deployment", "web", set{auto: "true"}), front}}
	for _, output := range []string{migrationYAML(t, c), yamlOf(t, migrate.ByAnnotations(c))} {
		if strings.Contains(output, "For deployment/web") || !strings.Contains(output, "deployment/web: KICK never restarts") {
			t.Error(output)
		}
	}
}

func TestFiftyAnnotatedWorkloadsFitOnTwoScreens(t *testing.T) {
	on := set{auto: "true"}
	mix := []migrate.Workload{
		workload("Deployment", "", on), workload("StatefulSet", "", set{secret: "db,tls-.*"}), workload("Deployment", "", set{auto: "true", pause: "5m"}),
		workload("", "", on, argoRollout(1, false)), workload("", "", on, argoRollout(3, true)), workload("CronJob", "", on), workload("Job", "", on),
		workload("DaemonSet", "", set{wave: "true"}), workload("Deployment", "", set{auto: "yes"}), workload("Deployment", "", set{search: "true"}),
	}
	c := migrate.Cluster{ClusterWide: true, Reloaders: installation{
		image: imageV2, args: []string{"--is-Argo-Rollouts=true", "--reload-on-delete=true", "--namespaces-to-ignore=lab", "--shiny"},
		env: []corev1.EnvVar{{Name: "ALERT_ON_RELOAD", Value: "true"}},
	}.find(t)}
	for i := range 50 {
		w := mix[i%len(mix)]
		w.Namespace = fmt.Sprintf("team-%02d", i%17)
		w.Name = fmt.Sprintf("checkout-api-%02d", i)
		w.Labels = set{"app": w.Name}
		c.Workloads = append(c.Workloads, w)
	}
	c.Workloads[2].Paused = true
	c.Workloads[2].Annotations = set{auto: "true", "deployment.reloader.stakater.com/paused-at": "then"}
	for name, m := range map[string]*migrate.Migration{"honor-fifty": migrate.ByAnnotations(c), "fifty": migrate.ByLabels(c)} {
		output := yamlOf(t, m)
		golden.Compare(t, name, output)
		fitsOnTwoScreens(t, output)
	}
	// The List holds valid policies, which select each covered workload once.
	if names := selected(t, migrationYAML(t, c), c.Workloads); len(names) != 25 {
		t.Errorf("the policies select %v", names)
	}
}

func fitsOnTwoScreens(t *testing.T, output string) {
	t.Helper()
	lines := strings.Split(output, "\n")
	if len(lines) > 100 || !strings.HasPrefix(output, "# Run first:\n#   kubectl rollout resume") {
		t.Errorf("%d lines, or the commands are not at the top", len(lines))
	}
	for _, line := range lines {
		if len(line) > 120 {
			t.Errorf("too long: %s", line)
		}
	}
}

func TestEveryArgoRolloutWithDowntimeOrStepsIsNamed(t *testing.T) {
	c := migrate.Cluster{ClusterWide: true}
	for i := range 8 {
		c.Workloads = append(c.Workloads, workload("", fmt.Sprint("web-", i), set{auto: "true"}, argoRollout(1, true)))
	}
	output := unwrapComments(yamlOf(t, migrate.ByAnnotations(c)))
	if !strings.Contains(output, "web-7: each restart causes downtime") || !strings.Contains(output, "web-7: Reloader sends") {
		t.Error(output)
	}
}

func TestTheOutputSaysWhatItLeavesOut(t *testing.T) {
	output := unwrapComments(migrationYAML(t, migrate.Cluster{
		OnlyNamespace: "shop", KickNamespace: "kick-system", Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"autoReloadAll": true}`)},
		Workloads: []migrate.Workload{
			workload("Deployment", "web", set{"secrets.exclude.reloader.stakater.com/reload": "db"}, reads(secretNamed("db"))),
			workload("Deployment", "kick", nil, inNamespace("kick-system"), labelled("app.kubernetes.io/name", "kick")),
		},
	}))
	for text, want := range map[string]bool{"covers only the namespace shop": true, "no policy selects these workloads": true, "deployment/kick": false} {
		if strings.Contains(output, text) != want {
			t.Errorf("want %q in the output: %t\n%s", text, want, output)
		}
	}
}
