package policywarning

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// The workload uses the Secret db and the ConfigMap settings.
func TestAPolicyIsWarnedIfItFollowsASourceThatReloaderLeavesOut(t *testing.T) {
	type annotations = map[string]string
	r := toolannotation.DefaultReloaderAnnotations()
	onlySecrets := v1alpha1.Discovery{SourceKinds: []v1alpha1.SourceKind{v1alpha1.Secret}}
	honoring := v1alpha1.Discovery{Honor: []v1alpha1.Tool{v1alpha1.Reloader}}
	for name, tc := range map[string]struct {
		annotations annotations
		discovery   v1alpha1.Discovery
		warns       bool
		names       string
	}{
		"no annotation":        {},
		"all sources":          {annotations: annotations{r.Auto: "true"}},
		"switched off":         {annotations: annotations{r.Auto: "false"}, warns: true},
		"a partial list":       {annotations: annotations{r.SecretReload: "db"}, warns: true, names: "for configmap/settings"},
		"a complete list":      {annotations: annotations{r.SecretReload: "db, other", r.ConfigMapReload: "set.*"}},
		"a list beside auto":   {annotations: annotations{r.SecretReload: "other", r.Auto: "true"}},
		"one kind":             {annotations: annotations{r.SecretAuto: "true"}, warns: true},
		"a search":             {annotations: annotations{r.Search: "true"}, warns: true},
		"an exclusion":         {annotations: annotations{r.Auto: "true", r.SecretExclude: "db"}, warns: true},
		"only an exclusion":    {annotations: annotations{r.SecretExclude: "db"}, warns: true},
		"an unused exclusion":  {annotations: annotations{r.SecretExclude: "other"}},
		"a policy for Secrets": {annotations: annotations{r.SecretReload: "db"}, discovery: onlySecrets},
		"a policy with honor":  {annotations: annotations{r.SecretReload: "db"}, discovery: honoring},
	} {
		web := &appsv1.Deployment{Namespace: "shop", Name: "web", Annotations: tc.annotations}
		web.Spec.Template.Spec.Containers = []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{
			{SecretRef: &corev1.SecretEnvSource{Name: "db"}},
			{ConfigMapRef: &corev1.ConfigMapEnvSource{Name: "settings"}},
		}}}
		w, _ := workload.Of(web)
		checked := managingPolicy()
		checked.Spec.Discovery = tc.discovery
		if got := warnOptedOut(parse(t, checked), []*workload.Workload{w}, func(workload.Key) bool { return true }); (len(got) > 0) != tc.warns {
			t.Errorf("%s: the warnings are %q", name, got)
		} else if tc.warns && !strings.Contains(got[0], tc.names) {
			t.Errorf("%s: the warning lacks %q: %s", name, tc.names, got[0])
		}
	}
}
