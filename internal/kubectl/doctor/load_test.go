package doctor_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

// linesOf returns the results of one check.
func linesOf(t *testing.T, h *fakeCluster, check string) (lines string) {
	t.Helper()
	for _, result := range doctor.Run(t.Context(), h.input(t)) {
		if result.Check == check {
			lines += string(result.Status) + ": " + result.Detail + " → " + result.Fix
		}
	}
	return lines
}

func TestTheDoctorWarnsOfTooLittleMemory(t *testing.T) {
	const (
		killed = "warning: kick-a was OOMKilled at 2026-08-06T12:00:00Z; container restarts: 3 → "
		double = "set the chart value resources.limits.memory to 1024Mi"
	)
	for name, tc := range map[string]struct{ app, limit, used, lastEnd, want string }{
		"enough":                  {"kick", "512Mi", "409Mi", "Error", ""},
		"no Metrics API":          {"kick", "512Mi", "", "Error", ""},
		"near the limit":          {"kick", "512Mi", "419840Ki", "Error", "warning: kick-a uses 410 MiB of its 512 MiB memory limit → " + double},
		"no limit":                {"kick", "0", "410Mi", "Error", ""},
		"killed":                  {"kick", "512Mi", "", "OOMKilled", killed + double},
		"another program, killed": {"other", "512Mi", "", "OOMKilled", ""},
		"killed without a limit": {
			"kick", "0", "", "OOMKilled", killed + "raise the chart value resources.requests.memory: the Pod has no memory limit, so its node ran out of memory",
		},
	} {
		h := healthy(t)
		pod := named(&corev1.Pod{}, kickNamespace, "kick-a")
		get[*appsv1.Deployment](h).Spec.Template.Labels = map[string]string{"app": "kick"}
		pod.Labels = map[string]string{"app": tc.app}
		pod.Spec.Containers = []corev1.Container{{Name: "proxy"}, {Name: "manager", Resources: corev1.ResourceRequirements{
			Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(tc.limit)},
		}}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "manager", RestartCount: 3, LastTerminationState: corev1.ContainerState{
			Terminated: &corev1.ContainerStateTerminated{Reason: tc.lastEnd, FinishedAt: metav1.NewTime(noon)},
		}}}
		h.objects = append(h.objects, pod)
		h.memory = tc.used
		if diff := cmp.Diff(tc.want, linesOf(t, h, "Memory")); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestTheDoctorShowsRecentProgress(t *testing.T) {
	for age, want := range map[time.Duration]string{
		10 * time.Second: "ok: 10 of 40 background checks of Secrets, ConfigMaps and workloads are done; KICK handles new changes first → ",
		time.Hour:        "",
	} {
		h := healthy(t)
		lease := named(&coordinationv1.Lease{}, kickNamespace, v1alpha1.ProgressLease)
		lease.Annotations = map[string]string{v1alpha1.ProgressAnnotation: "10 of 40"}
		lease.Spec.RenewTime = &metav1.MicroTime{Time: noon.Add(-age)}
		h.objects = append(h.objects, lease)
		if got := linesOf(t, h, "Progress"); got != want {
			t.Errorf("after %s: got %q, want %q", age, got, want)
		}
	}
}
