package timeline_test

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/timeline"
)

// Workload controllers write events too, several for each replaced Pod.
func TestEventsOfOtherControllersAreIgnored(t *testing.T) {
	completed := micro(-300)
	restarted := requestOf("web", v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseSucceeded, Causes: secretAt(-905), CompletedAt: &completed,
		CurrentRollout: &v1alpha1.Rollout{Stamp: at(-900).Format(time.RFC3339Nano), StartedAt: micro(-900), Covers: secretAt(-905)},
	}, v1alpha1.ReasonSucceeded, "the restart is complete")
	waits := requestOf("api", v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseWaitingForGate, Causes: secretAt(-905), Gate: &v1alpha1.Gate{Reason: v1alpha1.ReasonOutsideSchedule},
	}, v1alpha1.ReasonOutsideSchedule, "outside the schedule of policy nights")
	lanes := timeline.Of([]v1alpha1.KickRequest{restarted, waits}, []corev1.Event{
		event("Deployment", "web", "web", "Kicked", "restarting because of Secret db", -900),
		event("Deployment", "web", "web", "ScalingReplicaSet", "Scaled up replica set web-2 from 0 to 1", -899),
		event("Deployment", "web", "web", "ScalingReplicaSet", "Scaled down replica set web-1 from 3 to 2", -700),
		event("Deployment", "web", "web", "KickSucceeded", "the restart is complete", -300),
		event("KickRequest", "deployment-api", "request-api", "KickWaiting", "OutsideSchedule: outside the schedule", -900),
		event("Deployment", "api", "api", "ScalingReplicaSet", "Scaled up replica set api-1 from 3 to 5", -600),
	}, at(-3600), noon).Lanes
	want := map[timeline.Kind]time.Duration{timeline.Rollout: 10 * time.Minute, timeline.Wait: 15 * time.Minute}
	for _, lane := range lanes {
		for _, item := range lane.Items {
			if item.To != nil && item.To.Sub(item.From) != want[item.Kind] {
				t.Errorf("%s: %s of %s, want %s", lane.Workload, item.Kind, item.To.Sub(item.From), want[item.Kind])
			}
		}
	}
}
