package doctor_test

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestTheDoctorSaysWhenBothToolsRun(t *testing.T) {
	const reloader, auto, wave = "ghcr.io/stakater/reloader:v1.4.21", "reloader.stakater.com/auto", "wave.pusher.com/update-on-config-change"
	const both = "warning .* and KICK restart deployment/web in namespace shop"
	for name, tc := range map[string]struct {
		image, flag, annotation string
		stopped, dryRun         bool
		says                    string
	}{
		"Reloader":            {image: reloader, annotation: auto, says: both},
		"Reloader for all":    {image: reloader, flag: "--auto-reload-all", annotation: "other", says: both},
		"Wave":                {image: "quay.io/wave-k8s/wave:v0.11.0", annotation: wave, says: both},
		"in other namespaces": {image: reloader, flag: "--namespaces-to-ignore=shop", annotation: auto, says: "ok .* not restart any workload"},
		"beside a dry run":    {image: reloader, annotation: auto, dryRun: true, says: "ok .* not restart any workload"},
		"scaled to zero":      {image: reloader, annotation: auto, stopped: true},
		"another wave":        {image: "example.com/wave", annotation: wave},
	} {
		h := healthy(t)
		tool := named(&appsv1.Deployment{}, "tools", "tool")
		web := named(&appsv1.Deployment{}, "shop", "web")
		tool.Spec.Template.Spec.Containers = []corev1.Container{{Image: tc.image, Args: []string{tc.flag}}}
		if !tc.stopped {
			tool.Status.Replicas = 1
		}
		web.Annotations = map[string]string{tc.annotation: "true"}
		get[*v1alpha1.KickPolicy](h).Spec.DryRun = tc.dryRun
		h.objects = append(h.objects, tool, web)
		output := ""
		for _, result := range doctor.Run(t.Context(), h.input(t)) {
			if result.Check == "Other tools" {
				output += fmt.Sprintln(result.Status, result.Detail)
			}
		}
		status, detail, _ := strings.Cut(tc.says, " .* ")
		unexpected := tc.says == "" && output != ""
		if !strings.HasPrefix(output, status) || !strings.Contains(output, detail) || unexpected {
			t.Errorf("%s: says %q, want %q", name, output, tc.says)
		}
	}
}

func TestTheDoctorNamesADeploymentThatReloaderLeftPaused(t *testing.T) {
	for annotation, want := range map[string]bool{"deployment.reloader.stakater.com/paused-at": true, "other": false} {
		h := healthy(t)
		web := named(&appsv1.Deployment{}, "shop", "web")
		web.Annotations = map[string]string{annotation: "2026-01-01T00:00:00Z"}
		web.Spec.Paused = true
		h.objects = append(h.objects, web)
		output := fmt.Sprint(doctor.Run(t.Context(), h.input(t)))
		if strings.Contains(output, "Reloader has paused deployment/web in namespace shop") != want {
			t.Errorf("%s: says %s", annotation, output)
		}
	}
}
