package migrate_test

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

const imageV1, imageV2 = "ghcr.io/stakater/reloader:v1.4.25", "ghcr.io/stakater/reloader:v2.0.0"

// installation is a Reloader in a cluster. It has no Deployment without an image.
type installation struct {
	image string
	args  []string
	env   []corev1.EnvVar
	from  []corev1.EnvFromSource
	info  set
}

func (i installation) find(t *testing.T) []migrate.Reloader {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: "tools", Name: "reloader"}
	reader := fake.NewClientBuilder().WithObjects(
		&corev1.ConfigMap{ObjectMeta: meta, Data: set{"AUTO_RELOAD_ALL": "true", "skipped": "lab"}},
		&corev1.Secret{ObjectMeta: meta, Data: map[string][]byte{"ALERT_ON_RELOAD": []byte("true"), "ALERT_WEBHOOK_URL": []byte("private")}},
	).Build()
	var infos []corev1.ConfigMap
	if i.info != nil {
		infos = []corev1.ConfigMap{{ObjectMeta: meta, Data: i.info}}
	}
	deployment := &appsv1.Deployment{ObjectMeta: meta}
	deployment.Spec.Template.Spec.Containers = []corev1.Container{{Image: i.image, Args: i.args, Env: i.env, EnvFrom: i.from}}
	return migrate.Find(t.Context(), reader, infos, []*appsv1.Deployment{deployment}, true)
}

func TestReloaderIsReadAsItRuns(t *testing.T) {
	const all = "autoReloadAll: true"
	type args = []string
	own := corev1.LocalObjectReference{Name: "reloader"}
	missing := corev1.LocalObjectReference{Name: "missing"}
	everything := []corev1.EnvVar{{Name: "AUTO_RELOAD_ALL", Value: "true"}}
	variable := func(name string, from corev1.EnvVarSource) []corev1.EnvVar {
		return []corev1.EnvVar{{Name: name, ValueFrom: &from}}
	}
	private := corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: own, Key: "ALERT_WEBHOOK_URL"}}
	for name, tc := range map[string]struct {
		installation
		says, omits string
	}{
		"arguments":        {installation{image: imageV1, args: args{"--log-level", "info", "--auto-reload-all", "--enable-ha"}}, all, "does not know"},
		"a shell":          {installation{image: imageV1, args: args{"sh", "-c", "/manager --auto-reload-all"}}, all, ""},
		"a repeated list":  {installation{image: imageV1, args: args{"--namespaces=a", "--namespaces", "b,c"}}, "In, values: [a, b, c]", ""},
		"a quoted list":    {installation{image: imageV1, args: args{`--namespace-selector="team:*,stage=live"`}}, "key: team, operator: Exists", ""},
		"blanks in a list": {installation{image: imageV1, args: args{"--namespaces-to-ignore=a, b,c ,d-*"}}, "NotIn, values: [a]", ""},
		"which 2 trims":    {installation{image: imageV2, args: args{"--namespaces-to-ignore=a, b"}}, "NotIn, values: [a, b]", "blanks"},
		"another name":     {installation{image: imageV1, args: args{"--auto-annotation", "acme.com/auto"}}, auto + ": acme.com/auto", ""},
		"one kind":         {installation{image: imageV1, args: args{"--resources-to-ignore=secrets"}}, "sourceKinds: [ConfigMap]", ""},
		"an unknown flag":  {installation{image: imageV1, args: args{"--shiny", "private", "--auto-reload-all"}}, "do not include them: --shiny.", ""},
		"a bad selector":   {installation{image: imageV1, args: args{"--namespace-selector=a b", "--auto-reload-all"}}, all, ""},
		"a bad name":       {installation{image: imageV1, args: args{"--auto-annotation=a b"}}, "--auto-annotation", "annotations: {"},
		"the environment":  {installation{image: imageV2, env: everything}, all, ""},
		"which 1 ignores":  {installation{image: imageV1, env: everything}, "", all},
		"below arguments":  {installation{image: imageV2, env: everything, args: args{"--auto-reload-all=false"}}, "", all},
		"from a ConfigMap": {installation{image: imageV2, from: []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: own}}}}, all, ""},
		"alerts in a Secret": {installation{image: imageV1, from: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: own}}}},
			"kind: KickNotification", ""},
		"an unreadable Secret": {installation{image: imageV1, from: []corev1.EnvFromSource{{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: missing}}}},
			"the Secret missing, which could not be read", ""},
		"a reference": {installation{image: imageV1, args: args{"--namespaces-to-ignore=$(SKIP)"}, env: variable("SKIP", corev1.EnvVarSource{
			ConfigMapKeyRef: &corev1.ConfigMapKeySelector{LocalObjectReference: own, Key: "skipped"},
		})}, "NotIn, values: [lab]", ""},
		"a value in a Secret":   {installation{image: imageV2, env: variable("NAMESPACES_TO_IGNORE", private)}, "takes --namespaces-to-ignore from a Secret", ""},
		"a webhook in a Secret": {installation{image: imageV2, env: variable("WEBHOOK_URL", private)}, "instead of restarting workloads (--webhook-url)", "kind:"},
		"its own namespace": {installation{image: imageV1, env: variable("KUBERNETES_NAMESPACE", corev1.EnvVarSource{
			FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.namespace"},
		})}, "In, values: [tools]", ""},
		"published by version 2": {installation{image: imageV2, info: set{"config": `{"autoReloadAll": true, "annotations": {"auto": "acme.com/auto"},
			"alerting": {"webhookUrl": "private"}}`}}, auto + ": acme.com/auto}, " + all, "does not know"},
		"an unknown published key": {installation{image: imageV2, info: set{"config": `{"shiny": {"on": true}, "dull": false}`}}, "do not include them: shiny.on.", ""},
		"published, but broken":    {installation{image: imageV2, env: everything, info: set{"config": "{"}}, all, ""},
		"under another image": {installation{image: "mirror/tool", args: args{"--auto-reload-all"}, info: set{
			"reloaderOptions": "{}", "deploymentInfo": `{"name": "reloader"}`,
		}}, all, "uninstalled"},
		"leftovers": {installation{info: set{"reloaderOptions": `{"autoReloadAll": true}`}}, "Reloader in tools: is uninstalled", ""},
		"leftovers of another": {installation{image: imageV1, info: set{
			"reloaderOptions": `{"autoReloadAll": true}`, "deploymentInfo": `{"name": "former"}`,
		}}, "", all},
	} {
		output := unwrapComments(yamlOf(t, migrate.ByAnnotations(migrate.Cluster{ClusterWide: true, Reloaders: tc.find(t)})))
		unwanted := tc.omits != "" && strings.Contains(output, tc.omits)
		if unwanted || !strings.Contains(output, tc.says) || strings.Contains(output, "private") {
			t.Errorf("%s: want %q, and not %q:\n%s", name, tc.says, tc.omits, output)
		}
	}
}
