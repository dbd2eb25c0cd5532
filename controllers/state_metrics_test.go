package controllers

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/report"
)

func TestStateMetricsCountRequestsAndPolicies(t *testing.T) {
	now := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	since := func(phase v1alpha1.Phase, reason string, ago time.Duration) v1alpha1.KickRequest {
		conditions := requeststatus.Conditions(phase, reason, 0)
		for i := range conditions {
			conditions[i].LastTransitionTime = metav1.NewTime(now.Add(-ago))
		}
		return v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: phase, Conditions: conditions}}
	}
	requests := []v1alpha1.KickRequest{
		{},
		since(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonOutsideSchedule, time.Hour),
		since(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, time.Minute),
		since(v1alpha1.PhaseWaitingForGate, v1alpha1.ReasonMissingSource, 0),
		since(v1alpha1.PhaseFailed, v1alpha1.ReasonRolloutFailed, 24*time.Hour),
		since(v1alpha1.PhaseSucceeded, v1alpha1.ReasonSucceeded, 24*time.Hour),
	}
	for i, namespace := range []string{"shop", "shop", "mail", "mail", "failing", "calm"} {
		requests[i].Namespace = namespace
	}
	ready := []metav1.Condition{{Type: v1alpha1.ConditionReady, Status: metav1.ConditionTrue}}
	policies := []v1alpha1.Policy{&v1alpha1.KickPolicy{}, &v1alpha1.ClusterKickPolicy{Status: v1alpha1.KickPolicyStatus{Conditions: ready}}}
	want := report.StateCounts{
		Requests: map[v1alpha1.Phase]int{
			v1alpha1.PhasePending: 1, v1alpha1.PhaseWaitingForGate: 2, v1alpha1.PhaseExecuting: 1, v1alpha1.PhaseSucceeded: 1,
			v1alpha1.PhaseFailed: 1,
		},
		Blocked:       map[string]int{v1alpha1.ReasonOutsideSchedule: 1, v1alpha1.ReasonMissingSource: 1},
		Stalled:       1,
		OldestWaiting: time.Hour,
		Policies:      map[string]int{"Unknown": 1, "True": 1},
		Namespaces: map[string]report.NamespaceCounts{
			"shop": {Requests: map[v1alpha1.Phase]int{v1alpha1.PhasePending: 1, v1alpha1.PhaseWaitingForGate: 1}, OldestWaiting: time.Hour},
			"mail": {
				Requests: map[v1alpha1.Phase]int{v1alpha1.PhaseExecuting: 1, v1alpha1.PhaseWaitingForGate: 1},
				Stalled:  1, OldestWaiting: time.Minute,
			},
			"failing": {Requests: map[v1alpha1.Phase]int{v1alpha1.PhaseFailed: 1}},
		},
	}
	if diff := cmp.Diff(want, countByState(requests, policies, now)); diff != "" {
		t.Errorf("counts (-want +got):\n%s", diff)
	}
}
