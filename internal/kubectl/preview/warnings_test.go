package preview_test

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/preview"
)

func TestRecentExternalRestartSuggestsRedirect(t *testing.T) {
	const own = v1alpha1.RestartedAtAnnotation
	for name, tc := range map[string]struct {
		key, value string
		guard      v1alpha1.GuardMode
		want       bool
	}{
		"last night":     {own, "2026-08-06T02:00:00+02:00", v1alpha1.GuardEnforce, true},
		"by OpenShift":   {"openshift.openshift.io/restartedAt", "2026-08-06T02:00:00.123Z", v1alpha1.GuardEnforce, true},
		"by Aptakube":    {"aptakube.com/restartedAt", "2026-08-06T02:00:00.123456+00:00", v1alpha1.GuardEnforce, true},
		"by Rancher":     {"cattle.io/timestamp", "2026-08-06T02:00:00Z", v1alpha1.GuardEnforce, true},
		"last year":      {own, "2025-08-06T02:00:00Z", v1alpha1.GuardEnforce, false},
		"by KICK":        {own, "2026-08-06T02:00:00.5Z", v1alpha1.GuardEnforce, false},
		"under Redirect": {own, "2026-08-06T02:00:00Z", v1alpha1.GuardRedirect, false},
	} {
		d := &appsv1.Deployment{}
		d.Spec.Template.Annotations = map[string]string{tc.key: tc.value}
		w, _ := workload.Of(d)
		p, _ := policy.Parse(&v1alpha1.KickPolicy{Spec: v1alpha1.KickPolicySpec{Guard: tc.guard}})
		got := preview.ExternalRestartWarnings(w, nil, []policy.Policy{p}, time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC))
		if strings.Contains(strings.Join(got, ""), "guard: Redirect") != tc.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestAReloadingSidecarPointsToTheIgnoreLabel(t *testing.T) {
	const hint = "; if no other workload needs these restarts, run: kubectl label configmap/rules -n shop kick.dev/ignore=true"
	rules := corev1.LocalObjectReference{Name: "rules"}
	image := func(name string) func(*appsv1.DeploymentSpec) {
		return func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[1].Image = name }
	}
	for name, tc := range map[string]struct {
		edit   func(*appsv1.DeploymentSpec)
		status explain.SourceStatus
		want   string
	}{
		"Prometheus's":      {image("quay.io/prometheus-operator/prometheus-config-reloader:v1"), explain.Followed, "unnecessary" + hint},
		"k8s-sidecar":       {image("kiwigrid/k8s-sidecar"), explain.Followed, "unnecessary" + hint},
		"another sidecar":   {image("cache-preloader"), explain.Followed, ""},
		"an ignored source": {image("configmap-reload"), explain.Ignored, ""},
		"Recreate":          {func(s *appsv1.DeploymentSpec) { s.Strategy.Type = "Recreate" }, explain.Followed, "causes downtime" + hint},
		"not mounted there": {func(s *appsv1.DeploymentSpec) { s.Template.Spec.Containers[1].VolumeMounts = nil }, explain.Followed, ""},
		"also in the environment": {func(s *appsv1.DeploymentSpec) {
			s.Template.Spec.Containers[0].EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: rules}}}
		}, explain.Followed, ""},
	} {
		d := &appsv1.Deployment{}
		mounts := []corev1.VolumeMount{{Name: "rules"}}
		d.Namespace = "shop"
		d.Spec.Template.Spec = corev1.PodSpec{
			Containers: []corev1.Container{{Name: "app", VolumeMounts: mounts}, {Name: "side", Image: "configmap-reload", VolumeMounts: mounts}},
			Volumes:    []corev1.Volume{{Name: "rules", ConfigMap: &corev1.ConfigMapVolumeSource{LocalObjectReference: rules}}},
		}
		tc.edit(&d.Spec)
		w, _ := workload.Of(d)
		got := strings.Join(preview.ReloadSidecarWarnings(w, []explain.Source{{Name: "ConfigMap/rules", Status: tc.status}}), "")
		if !strings.HasSuffix(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: %q, want %q at its end", name, got, tc.want)
		}
	}
}
