package policywarning

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// MayBeReverted warns if an update that stops restarts may not last, because a GitOps tool applies the policy.
func MayBeReverted(old, updated v1alpha1.Policy) (warnings []string) {
	before := old.Terms()
	after := updated.Terms()
	for _, stop := range []struct {
		field string
		set   bool
	}{
		{"suspend", after.Suspend && !before.Suspend},
		{"dryRun", after.DryRun && !before.DryRun},
		{"schedule", !equality.Semantic.DeepEqual(before.Schedule, after.Schedule)},
	} {
		if !stop.set {
			continue
		}
		edit := gitops.ManualEdit{Object: old, Manager: lastManagerOf(updated, stop.field), Field: stop.field}
		if warning := edit.RevertWarning(); warning != "" {
			warnings = append(warnings, "spec."+stop.field+": "+warning)
		}
	}
	return warnings
}

// lastManagerOf returns the field manager that has last written a field. The API server updates managedFields before it calls a webhook.
func lastManagerOf(object metav1.Object, field string) string {
	owners := slices.DeleteFunc(slices.Clone(object.GetManagedFields()), func(entry metav1.ManagedFieldsEntry) bool {
		return entry.Time == nil || entry.FieldsV1 == nil || !strings.Contains(entry.FieldsV1.GetRawString(), `"f:`+field+`"`)
	})
	if len(owners) == 0 {
		return ""
	}
	slices.Reverse(owners) // Within a second, an update comes after an apply.
	return slices.MaxFunc(owners, func(a, b metav1.ManagedFieldsEntry) int { return a.Time.Compare(b.Time.Time) }).Manager
}
