package migrate_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
	"github.com/kick-dev/kick/internal/testing/golden"
)

func TestTheOutputOfAMigrationThatHonours(t *testing.T) {
	borrowing := func(name string) func(*migrate.Workload) {
		return func(w *migrate.Workload) { w.Referenced = name }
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
			golden.Compare(t, name, yamlOf(t, migrate.Honoring(c)))
		})
	}
}

func rollout(replicas int64, staged bool) func(*migrate.Workload) {
	return func(w *migrate.Workload) { w.Kind, w.Downtime, w.Staged = "Rollout", replicas == 1, staged }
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
		said        bool
	}{
		"one replica":                {one, "--is-Argo-Rollouts=true", web(on, rollout(1, false)), "rollout/web: each restart causes downtime", true},
		"two replicas":               {one, "--is-Argo-Rollouts=true", web(on, rollout(2, false)), "each restart causes downtime", false},
		"steps":                      {one, "--is-Argo-Rollouts=true", web(on, rollout(2, true)), "rollout/web: Reloader sends a change through", true},
		"steps that Reloader skips":  {one, "--is-Argo-Rollouts=true", web(set{auto: "true", strategy: "restart"}, rollout(2, true)), "canary steps", false},
		"Rollouts by the flag alone": {one, "--is-Argo-Rollouts=true", web(nil), "DaemonSet, Rollout]", true},
		"future Rollouts":            {one, "--is-Argo-Rollouts=true", web(nil), "restart.downtime: Accept lets KICK evict", true},
		"no Rollouts":                {one, "", web(on), "downtime", false},
		"a switch that 1 ignores":    {one, "--is-Argo-Rollouts=True", web(on, rollout(1, false)), "downtime", false},
		"the upgrade":                {one, "--is-Argo-Rollouts=true", web(nil), "kick kick-*.tgz --namespace kick-system --reset-then-reuse-values", true},
		"deletions":                  {one, "--reload-on-delete=true", web(on), "web: KICK does not restart a workload when its Secret or ConfigMap is deleted", true},
		"deletions under Wave":       {one, "", web(set{wave: "true"}), "web: KICK does not restart a workload when its Secret or ConfigMap is deleted", true},
		"no deletions":               {one, "", web(on), "is deleted", false},
		"creations":                  {one, "", web(on), "web: KICK also restarts when", true},
		"creations under both":       {one, "--reload-on-create=true", web(on), "KICK also restarts when", false},
		"the keys of Wave":           {one, "", web(set{wave: "true"}), "granularity: Key, honor: [Wave]", true},
		"a lenient word, version 1":  {one, "", web(set{auto: "True"}), "version 2", false},
		"a lenient word, version 2":  {two, "", web(set{auto: "True"}), "web: KICK reads annotations as Reloader 1 does", true},
		"a plain word, version 2":    {two, "", web(on), "web: KICK reads", false},
		"version 2 is not verified":  {two, "", web(on), "verified only for version 1", true},
		"an exclusion apart":         {two, "", web(set{exclude: "db"}, onTemplate(on)), "web: KICK reads annotations as Reloader 1 does", true},
	} {
		reloaders := installation{image: tc.image, args: []string{tc.flag}}.find(t)
		printed := yamlOf(t, migrate.Honoring(migrate.Cluster{Whole: true, Reloaders: reloaders, Workloads: []migrate.Workload{tc.workload}}))
		if strings.Contains(says(printed), tc.text) != tc.said {
			t.Errorf("%s: want %q said: %t\n%s", name, tc.text, tc.said, printed)
		}
	}
}

func TestNoModePromisesToRestartADeploymentBehindAWorkloadRef(t *testing.T) {
	front := workload("Rollout", "front", nil, func(w *migrate.Workload) { w.Referenced = "web" })
	c := migrate.Cluster{Workloads: []migrate.Workload{workload("Deployment", "web", set{auto: "true"}), front}}
	for _, printed := range []string{written(t, c), yamlOf(t, migrate.Honoring(c))} {
		if strings.Contains(printed, "For deployment/web") || !strings.Contains(printed, "deployment/web: KICK never restarts") {
			t.Error(printed)
		}
	}
}

func TestFiftyAnnotatedWorkloadsFitOnTwoScreens(t *testing.T) {
	on := set{auto: "true"}
	mix := []migrate.Workload{
		workload("Deployment", "", on), workload("StatefulSet", "", set{secret: "db,tls-.*"}), workload("Deployment", "", set{auto: "true", pause: "5m"}),
		workload("", "", on, rollout(1, false)), workload("", "", on, rollout(3, true)), workload("CronJob", "", on), workload("Job", "", on),
		workload("DaemonSet", "", set{wave: "true"}), workload("Deployment", "", set{auto: "yes"}), workload("Deployment", "", set{search: "true"}),
	}
	c := migrate.Cluster{Whole: true, Reloaders: installation{
		image: two, args: []string{"--is-Argo-Rollouts=true", "--reload-on-delete=true", "--namespaces-to-ignore=lab", "--shiny"},
		env: []corev1.EnvVar{{Name: "ALERT_ON_RELOAD", Value: "true"}},
	}.find(t)}
	for i := range 50 {
		w := mix[i%len(mix)]
		w.Namespace, w.Name = fmt.Sprintf("team-%02d", i%17), fmt.Sprintf("checkout-api-%02d", i)
		w.Labels = set{"app": w.Name}
		c.Workloads = append(c.Workloads, w)
	}
	c.Workloads[2].Paused, c.Workloads[2].Annotations = true, set{auto: "true", "deployment.reloader.stakater.com/paused-at": "then"}
	for name, m := range map[string]*migrate.Migration{"honor-fifty": migrate.Honoring(c), "fifty": migrate.Of(c)} {
		printed := yamlOf(t, m)
		golden.Compare(t, name, printed)
		fitsOnTwoScreens(t, printed)
	}
	// The List holds valid policies, which select each covered workload once.
	if names := selected(t, written(t, c), c.Workloads); len(names) != 25 {
		t.Errorf("the policies select %v", names)
	}
}

func fitsOnTwoScreens(t *testing.T, printed string) {
	t.Helper()
	lines := strings.Split(printed, "\n")
	if len(lines) > 100 || !strings.HasPrefix(printed, "# Run first:\n#   kubectl rollout resume") {
		t.Errorf("%d lines, or the commands are not at the top", len(lines))
	}
	for _, line := range lines {
		if len(line) > 120 {
			t.Errorf("too long: %s", line)
		}
	}
}

func TestEveryRolloutWithDowntimeOrStepsIsNamed(t *testing.T) {
	c := migrate.Cluster{Whole: true}
	for i := range 8 {
		c.Workloads = append(c.Workloads, workload("", fmt.Sprint("web-", i), set{auto: "true"}, rollout(1, true)))
	}
	printed := says(yamlOf(t, migrate.Honoring(c)))
	if !strings.Contains(printed, "web-7: each restart causes downtime") || !strings.Contains(printed, "web-7: Reloader sends") {
		t.Error(printed)
	}
}

func TestTheOutputSaysWhatItLeavesOut(t *testing.T) {
	printed := says(written(t, migrate.Cluster{
		Only: "shop", Reserved: "kick-system", Reloaders: []migrate.Reloader{published(t, `{"autoReloadAll": true}`)},
		Workloads: []migrate.Workload{
			workload("Deployment", "web", set{"secrets.exclude.reloader.stakater.com/reload": "db"}, reads(secretNamed("db"))),
			workload("Deployment", "kick", nil, in("kick-system"), labelled("app.kubernetes.io/name", "kick")),
		},
	}))
	for text, want := range map[string]bool{"covers only the namespace shop": true, "no policy selects these workloads": true, "deployment/kick": false} {
		if strings.Contains(printed, text) != want {
			t.Errorf("want %q said: %t\n%s", text, want, printed)
		}
	}
}
