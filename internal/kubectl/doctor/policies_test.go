package doctor_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func TestDoctorReportsBlockingClusterPolicy(t *testing.T) {
	for want, tc := range map[string]struct {
		suspend   bool
		arguments []string
	}{
		"is frozen until the end of 2099-01-04 (UTC)":                     {},
		"is suspended, so restarts of the workloads that it selects wait": {suspend: true},
		"has no effect: KICK is installed for some namespaces only":       {arguments: []string{"--watch-namespaces=shop"}},
	} {
		h := healthy(t)
		freeze := named(&v1alpha1.ClusterKickPolicy{}, "", "ice")
		// A suspended policy blocks restarts even in a dry run.
		freeze.Spec.Suspend = tc.suspend
		freeze.Spec.DryRun = tc.suspend
		freeze.Spec.Schedule = v1alpha1.Schedule{
			Windows: []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, From: "2020-12-20", Until: "2099-01-04", TimeZone: "UTC"}},
		}
		get[*appsv1.Deployment](h).Spec.Template.Spec.Containers[0].Args = tc.arguments
		h.objects = append(h.objects, freeze)
		results := doctor.Run(t.Context(), h.input(t))
		reported := slices.ContainsFunc(results, func(f doctor.Result) bool { return strings.HasPrefix(f.Detail, "ClusterKickPolicy/ice "+want) })
		if !reported || doctor.HasProblem(results) {
			t.Errorf("want no problem and %q, got %+v", want, results)
		}
	}
}

func TestDoctorReportsASuspensionThatOtherPoliciesLift(t *testing.T) {
	for unsuspended, want := range []string{"is suspended, so restarts wait", "is suspended, but any words"} {
		h := healthy(t)
		suspended := get[*v1alpha1.KickPolicy](h)
		suspended.Spec.Suspend = true
		suspended.Status.UnsuspendedWorkloads = int32(unsuspended)
		suspended.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionReady, Message: "any words"}}
		results := doctor.Run(t.Context(), h.input(t))
		if !slices.ContainsFunc(results, func(f doctor.Result) bool { return strings.Contains(f.Detail, want) }) {
			t.Errorf("want %q, got %+v", want, results)
		}
	}
}

func TestDoctorReportsHowANamespaceBypassesAFreeze(t *testing.T) {
	for permission, want := range map[v1alpha1.OverrideRight]doctor.Status{"": doctor.Warning, "Namespace": doctor.OK, "Cluster": ""} {
		h := healthy(t)
		freeze := named(&v1alpha1.ClusterKickPolicy{}, "", "ice")
		freeze.Spec.OverrideRight = permission
		freeze.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, Until: "2099-01-04"}}
		h.objects = append(h.objects, freeze)
		results := doctor.Run(t.Context(), h.input(t))
		reported := func(text string) doctor.Status {
			if i := slices.IndexFunc(results, func(f doctor.Result) bool { return strings.Contains(f.Detail, text) }); i >= 0 {
				return results[i].Status
			}
			return ""
		}
		if reported("can be bypassed with") != want || reported("only restricts workloads that another policy manages") != doctor.OK {
			t.Errorf("overrideRight %q: %+v", permission, results)
		}
	}
}
