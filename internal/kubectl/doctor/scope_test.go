package doctor_test

import (
	"slices"
	"strings"
	"testing"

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
