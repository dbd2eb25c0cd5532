package restart

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

func TestProceedSaysWhyItWouldNotHelp(t *testing.T) {
	request := func(name string, status v1alpha1.KickRequestStatus) v1alpha1.KickRequest {
		return v1alpha1.KickRequest{Spec: v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name}}, Status: status}
	}
	waitingFor := func(canary, policy string) v1alpha1.KickRequestStatus {
		reason := map[string]string{"failed": v1alpha1.ReasonCanaryFailed, "frozen": v1alpha1.ReasonAwaitingCanary, "gone": v1alpha1.ReasonCanaryFailed}[canary]
		return v1alpha1.KickRequestStatus{Gate: &v1alpha1.Gate{Reason: reason, Canary: "deployment/" + canary, Policies: []string{policy}}}
	}
	restartRecord := &v1alpha1.Rollout{Stamp: "then"}
	requests := []v1alpha1.KickRequest{
		request("failed", v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseFailed, CurrentRollout: restartRecord}), request("a", waitingFor("failed", "ClusterKickPolicy/p")),
		request("frozen", v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, CurrentRollout: restartRecord}), request("b", waitingFor("frozen", "KickPolicy/p")),
		request("c", waitingFor("gone", "KickPolicy/p")),
	}
	for name, want := range map[string]string{
		"other": "no workload waits", "a": "add --override", "failed": "add --override", "b": "has not started", "gone": "restart deployment/c --override",
	} {
		if _, err := findCanaryGroup(requests, workload.Key{Kind: v1alpha1.Deployment, Name: name}, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", name, err, want)
		}
	}
	if group, err := findCanaryGroup(requests, workload.Key{Kind: v1alpha1.Deployment, Name: "a"}, true); err != nil || group.canary != &requests[0] || len(group.followers) != 1 {
		t.Errorf("with --override: %v, %d followers, %v", group.canary, len(group.followers), err)
	}
}
