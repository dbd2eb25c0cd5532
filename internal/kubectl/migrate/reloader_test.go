package migrate_test

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

// outcome is the expected result for one workload: a policy that selects it, a comment that names it, or both.
type outcome struct {
	covered bool
	message string
}

func (want outcome) check(t *testing.T, c migrate.Cluster) {
	t.Helper()
	// Another workload keeps the policy from selecting the whole namespace.
	c.Workloads = append(c.Workloads, workload("StatefulSet", "other", set{auto: "false"}))
	output := migrationYAML(t, c)
	names := selected(t, output, c.Workloads)
	if covered := slices.Contains(names, c.Workloads[0].String()); covered != want.covered || slices.Contains(names, "statefulset/other") {
		t.Errorf("the policies select %v in\n%s", names, output)
	}
	comments := strings.Count(output, "# - shop/"+c.Workloads[0].String()) - strings.Count(unwrapComments(output), "KICK also restarts when") -
		strings.Count(unwrapComments(output), "ConfigMap is deleted")
	if unwanted := want.message == "" && comments > 0; unwanted || !strings.Contains(unwrapComments(output), want.message) {
		t.Errorf("does not say %q:\n%s", want.message, output)
	}
}

func TestAWorkloadIsCoveredOrNamedByItsAnnotations(t *testing.T) {
	const (
		secretAuto    = "secret.reloader.stakater.com/auto"
		configMapAuto = "configmap.reloader.stakater.com/auto"
		exclude       = "secrets.exclude.reloader.stakater.com/reload"
		unread        = "Reloader only for some"
	)
	onlySecret := reads(sourceref.Source{Kind: v1alpha1.Secret, Name: "db"})
	for name, tc := range map[string]struct {
		workload migrate.Workload
		want     outcome
	}{
		"auto is true":                          {workload("Deployment", "web", set{auto: "true"}), outcome{true, ""}},
		"auto is True":                          {workload("Deployment", "web", set{auto: "True"}), outcome{true, ""}},
		"auto is 1":                             {workload("Deployment", "web", set{auto: "1"}), outcome{true, ""}},
		"auto is yes":                           {workload("Deployment", "web", set{auto: "yes"}), outcome{false, `"yes" is neither true nor false`}},
		"auto is true with a blank":             {workload("Deployment", "web", set{auto: "true "}), outcome{false, `"true " is neither`}},
		"auto is false":                         {workload("Deployment", "web", set{auto: "false"}), outcome{false, ""}},
		"auto is true and nothing is read":      {workload("Deployment", "web", set{auto: "true"}, reads()), outcome{true, ""}},
		"auto for Secrets":                      {workload("Deployment", "web", set{secretAuto: "t"}), outcome{true, unread}},
		"auto for Secrets and no other is read": {workload("Deployment", "web", set{secretAuto: "t"}, onlySecret), outcome{true, ""}},
		"auto for ConfigMaps and none is read": {workload("Deployment", "web", set{configMapAuto: "true"}, onlySecret),
			outcome{false, "name nothing that the Pod template uses"}},
		"a source is excluded": {workload("Deployment", "web", set{auto: "true", exclude: "cache, db"}), outcome{true, unread}},
		"a source is named":    {workload("Deployment", "web", set{secret: " db ,"}), outcome{true, unread}},
		"sources are named by an expression": {workload("Deployment", "web", set{secret: "d[a-c]|x", configMap: "set.*"}),
			outcome{true, ""}},
		"an expression does not match all of the name": {workload("Deployment", "web", set{secret: "d"}), outcome{false, "that these policies do not cover"}},
		"a name is no expression":                      {workload("Deployment", "web", set{auto: "true", secret: "db["}), outcome{true, `"db[" is not a regular expression`}},
		"a source is named and auto is false": {workload("Deployment", "web", set{auto: "false", secret: "db"}, onlySecret),
			outcome{true, ""}},
		"what is named is not read": {workload("Deployment", "web", set{secret: "licence"}), outcome{false, "that these policies do not cover"}},
		"the pause is below a second": {workload("Deployment", "web", set{auto: "true", pause: "300ms"}),
			outcome{true, ""}},
		"a strategy for Rollouts": {workload("Deployment", "web", set{auto: "true", "reloader.stakater.com/rollout-strategy": "restart"}), outcome{true, ""}},
		"Reloader has paused it": {workload("Deployment", "web", set{auto: "true", "deployment.reloader.stakater.com/paused-at": "2026-01-01T00:00:00Z"},
			func(w *migrate.Workload) { w.Paused = true }), outcome{true, "kubectl rollout resume deployment/web -n shop"}},
		"ignore is for sources": {workload("Deployment", "web", set{"reloader.stakater.com/ignore": "true"}), outcome{false, "put it on the Secret or ConfigMap"}},

		"auto on the Pod template": {workload("Deployment", "web", nil, onTemplate(set{auto: "true"})), outcome{true, ""}},
		"auto on the Pod template and false on the workload": {workload("Deployment", "web", set{auto: "false"}, onTemplate(set{auto: "true"})),
			outcome{false, ""}},
		"a Secret on the Pod template and auto false on the workload": {workload("Deployment", "web", set{auto: "false"}, onTemplate(set{secret: "db"})),
			outcome{false, ""}},
		"a ConfigMap on the Pod template and a Secret on the workload": {workload("Deployment", "web", set{secret: "db"}, onTemplate(set{configMap: "settings"})),
			outcome{true, ""}},

		"a Rollout":           {workload("Rollout", "web", set{auto: "true"}), outcome{false, "do not restart Argo Rollouts"}},
		"a Rollout, template": {workload("Rollout", "web", nil, onTemplate(set{secret: "db"})), outcome{false, "do not restart Argo Rollouts"}},
		"a Job":               {workload("Job", "web", set{auto: "true"}), outcome{false, "does not run a Job again"}},
		"a CronJob":           {workload("CronJob", "web", set{auto: "true"}), outcome{false, "does not trigger CronJobs"}},
		"a CronJob without annotations": {workload("CronJob", "web", nil),
			outcome{false, ""}},

		"Wave":                            {workload("Deployment", "web", set{wave: "true"}), outcome{true, ""}},
		"Wave takes no other word":        {workload("Deployment", "web", set{wave: "True"}), outcome{false, `"True" has no effect`}},
		"Wave reads no Pod template":      {workload("Deployment", "web", nil, onTemplate(set{wave: "true"})), outcome{false, ""}},
		"Wave though Reloader is off":     {workload("Deployment", "web", set{wave: "true", auto: "false"}), outcome{true, ""}},
		"Wave keeps Pods from scheduling": {workload("Deployment", "web", set{wave: "true", "wave.pusher.com/scheduling-disabled": "default-scheduler"}), outcome{true, "restore schedulerName in the Pod template"}},
	} {
		t.Run(name, func(t *testing.T) { tc.want.check(t, migrate.Cluster{Workloads: []migrate.Workload{tc.workload}}) })
	}
}

func TestSearchFindsSourcesThatAreMarked(t *testing.T) {
	marked := set{"reloader.stakater.com/match": "true"}
	plain := set{"reloader.stakater.com/match": "yes"}
	for name, tc := range map[string]struct {
		sources sources
		want    outcome
	}{
		"one of two":                         {sources{"shop": {secretNamed("db"): {Annotations: marked}, settings: {}}}, outcome{true, "Reloader only for some"}},
		"none":                               {sources{"shop": {secretNamed("db"): {Annotations: plain}, settings: {}}}, outcome{false, "name nothing"}},
		"sources that the user may not read": {nil, outcome{true, ""}},
	} {
		t.Run(name, func(t *testing.T) {
			tc.want.check(t, migrate.Cluster{Workloads: []migrate.Workload{workload("Deployment", "web", set{search: "true"})}, Sources: tc.sources})
		})
	}
}

func TestNamedSourceThatReloaderIgnoresIsNotReported(t *testing.T) {
	outcome{true, ""}.check(t, migrate.Cluster{
		Workloads: []migrate.Workload{workload("Deployment", "web", set{secret: "db, noise", configMap: "settings"})},
		Sources:   sources{"shop": {secretNamed("noise"): {Annotations: set{"reloader.stakater.com/ignore": "true"}}}},
	})
}

func TestTheFlagsOfReloaderCount(t *testing.T) {
	web := workload("Deployment", "web", nil)
	annotated := workload("Deployment", "web", set{auto: "true"})
	volume := reads(sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: "vault"}, sourceref.Source{Kind: v1alpha1.Secret, Name: "db"})
	for name, tc := range map[string]struct {
		options  string
		workload migrate.Workload
		want     outcome
	}{
		"no flags":                  {`{}`, web, outcome{false, ""}},
		"all are restarted":         {`{"autoReloadAll": true}`, web, outcome{true, ""}},
		"all but what says no word": {`{"autoReloadAll": true}`, workload("Deployment", "web", set{auto: "no"}), outcome{false, `"no" is neither`}},
		"all CronJobs":              {`{"autoReloadAll": true}`, workload("CronJob", "web", nil), outcome{false, "does not trigger CronJobs"}},
		"all CronJobs, and this one reads nothing":  {`{"autoReloadAll": true}`, workload("CronJob", "web", nil, reads()), outcome{false, ""}},
		"all CronJobs, which are ignored":           {`{"autoReloadAll": true, "workloadTypesToIgnore": ["cronjobs"]}`, workload("CronJob", "web", nil), outcome{false, ""}},
		"all Rollouts":                              {`{"autoReloadAll": true, "isArgoRollouts": true}`, workload("Rollout", "web", nil), outcome{false, "do not restart Argo Rollouts"}},
		"a Rollout without the flag":                {`{}`, workload("Rollout", "web", set{auto: "true"}), outcome{false, "runs without --is-Argo-Rollouts"}},
		"another name, used":                        {`{"reloaderAutoAnnotation": "acme.com/auto"}`, workload("Deployment", "web", set{"acme.com/auto": "true"}), outcome{true, ""}},
		"another name, unused":                      {`{"reloaderAutoAnnotation": "acme.com/auto"}`, annotated, outcome{false, "is configured with another name for this annotation"}},
		"another namespace is ignored":              {`{"namespacesToIgnore": ["office"]}`, annotated, outcome{true, ""}},
		"the namespace is ignored":                  {`{"namespacesToIgnore": ["office", "shop"]}`, annotated, outcome{false, "ignores this namespace"}},
		"the namespace is ignored, and none asked":  {`{"namespacesToIgnore": ["shop"], "autoReloadAll": true}`, web, outcome{false, ""}},
		"the namespace is selected":                 {`{"namespaceSelectors": ["team:*", "stage=live"]}`, annotated, outcome{true, ""}},
		"the namespace is not selected":             {`{"namespaceSelectors": ["team:b"]}`, annotated, outcome{false, "does not select this namespace"}},
		"a webhook is called in place of a restart": {`{"webhookUrl": "https://example.com/secret"}`, annotated, outcome{false, "calls a webhook instead of restarting workloads"}},
		"a volume of the CSI driver":                {`{"enableCSIIntegration": true}`, workload("Deployment", "web", set{auto: "true"}, volume), outcome{true, "do not restart for changes of a SecretProviderClass"}},
		"a volume of the CSI driver, not watched":   {`{}`, workload("Deployment", "web", set{auto: "true"}, volume), outcome{true, ""}},
		"nothing but such a volume": {`{"enableCSIIntegration": true}`, workload("Deployment", "web",
			set{"secretproviderclass.reloader.stakater.com/reload": "vault"}, volume), outcome{false, "do not restart for changes of a SecretProviderClass"}},
	} {
		t.Run(name, func(t *testing.T) {
			tc.want.check(t, migrate.Cluster{
				Workloads: []migrate.Workload{tc.workload}, Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, tc.options)},
				Namespaces: map[string]labels.Set{"shop": {"team": "a", "stage": "live"}},
			})
		})
	}
}

func TestNoWebhookOfReloaderIsShown(t *testing.T) {
	output := migrationYAML(t, migrate.Cluster{Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, `{"webhookUrl": "https://example.com/secret"}`)}})
	if strings.Contains(output, "example.com") || !strings.Contains(output, "--webhook-url") {
		t.Error(output)
	}
}

func TestOnlyTheSourcesCountThatReloaderWatches(t *testing.T) {
	web := workload("Deployment", "web", set{auto: "true"})
	sources := sources{"shop": {secretNamed("db"): {Labels: set{"tier": "db"}}, settings: {}}}
	for name, tc := range map[string]struct{ options, says string }{
		"by label":           {`{"resourceSelectors": ["tier:db"]}`, "dependencySelector: {matchExpressions: [{key: tier, operator: In, values: [db]}]}"},
		"but for a label":    {`{"resourceSelectors": ["tier!=cache"]}`, "operator: NotIn, values: [cache]"},
		"by a label too odd": {`{"resourceSelectors": ["tier>3"]}`, "--resource-label-selector cannot be converted"},
		"by kind":            {`{"resourcesToIgnore": ["configMaps"]}`, "sourceKinds: [Secret]"},
	} {
		t.Run(name, func(t *testing.T) {
			output := migrationYAML(t, migrate.Cluster{
				Workloads: []migrate.Workload{web}, Sources: sources, Reloaders: []migrate.Reloader{reloaderFromMetaInfo(t, tc.options)},
			})
			if !strings.Contains(output, tc.says) || len(selected(t, output, []migrate.Workload{web})) != 1 {
				t.Errorf("does not say %q:\n%s", tc.says, output)
			}
		})
	}
}
