package doctor_test

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestAScopeLeavesOutOtherNamespaces(t *testing.T) {
	h := healthy(t)
	policy := named(&v1alpha1.KickPolicy{}, "blog", "trial")
	policy.Spec.DryRun = true
	h.objects = append(h.objects, policy, named(&v1alpha1.KickNotification{}, "blog", "chat"))
	for scope, want := range map[string]bool{"": true, "blog": true, "shop": false} {
		in := h.input(t)
		in.Scope = scope
		results := doctor.Run(t.Context(), in)
		for _, text := range []string{"blog/chat", "blog/trial is in dry-run mode"} {
			if slices.ContainsFunc(results, func(r doctor.Result) bool { return strings.Contains(r.Detail, text) }) != want {
				t.Errorf("scope %q: want %t for %q in %+v", scope, want, text, results)
			}
		}
	}
}

func TestAScopeLeavesOutASuspensionOfOtherNamespaces(t *testing.T) {
	h := healthy(t)
	stop := named(&v1alpha1.ClusterKickPolicy{}, "", "stop")
	stop.Spec.Suspend = true
	stop.Spec.NamespaceSelector.MatchLabels = map[string]string{"stage": "prod"}
	prod := named(&corev1.Namespace{}, "", "vault")
	prod.Labels = stop.Spec.NamespaceSelector.MatchLabels
	h.objects = append(h.objects, stop, prod, named(&corev1.Namespace{}, "", "blog"))
	for scope, want := range map[string]bool{"": true, "vault": true, "blog": false} {
		in := h.input(t)
		in.Scope = scope
		results := doctor.Run(t.Context(), in)
		if slices.ContainsFunc(results, func(r doctor.Result) bool { return strings.Contains(r.Detail, "stop is suspended") }) != want {
			t.Errorf("scope %q: want a warning: %t, got %+v", scope, want, results)
		}
	}
}
