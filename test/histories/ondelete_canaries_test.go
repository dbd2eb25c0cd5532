package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/testing/skip"
)

// withOnDeleteCanary returns a scenario an hour after a change, whose canary waits for somebody to delete its Pods.
func withOnDeleteCanary(t *testing.T, kind v1alpha1.WorkloadKind, replicas int32, soak time.Duration) (*scenario, *workload) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	canary := s.c.create(kind, "canary", workloadSpec{replicas: replicas, onDelete: true}, fastTiming)
	canary.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
	canary.store()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.Canary = 1
		p.Restart.CanarySoak = &v1alpha1.Duration{Duration: soak}
	})
	s.startLeader()
	s.c.advance(time.Minute)
	s.changeKey("a")
	return s, canary
}

func (s *scenario) expectBlockedBy(canary *workload) {
	s.Helper()
	if reason := reasonOf(&s.c.objects.request(canary.key).Status); reason != v1alpha1.ReasonRolloutBlocked || s.w.spec.id.stamp != "" {
		s.Fatalf("%s\nthe canary is %s, and %s has restartedAt %q", s.c.recentLog(), reason, s.w.key, s.w.spec.id.stamp)
	}
}

// With OnDelete, the rollout counts as complete while the old Pods run. That they stay ready says nothing about the change.
func TestTheSoakOfACanaryWithOnDeleteBeginsWithItsNewPods(t *testing.T) {
	skip.IfShort(t)
	for name, tc := range map[string]struct {
		kind v1alpha1.WorkloadKind
		soak time.Duration
	}{
		"StatefulSet":                   {v1alpha1.StatefulSet, 15 * time.Second},
		"DaemonSet":                     {v1alpha1.DaemonSet, 15 * time.Second},
		"StatefulSet without soak time": {v1alpha1.StatefulSet, 0},
		"DaemonSet without soak time":   {v1alpha1.DaemonSet, 0},
	} {
		t.Run(name, func(t *testing.T) {
			s, canary := withOnDeleteCanary(t, tc.kind, 1, tc.soak)
			replacePod := func(stuck bool) {
				canary.timing.stuck = stuck
				canary.deletePod(canary.live()[0])
				canary.resync()
				s.c.advance(time.Hour)
			}

			replacePod(true)
			s.expectBlockedBy(canary)
			replacePod(false)
			s.expectPhase(v1alpha1.PhaseSucceeded)
		})
	}
}

func TestACanaryWithOnDeleteWhoseFirstNewPodIsBrokenBlocksTheOthersLoudly(t *testing.T) {
	for name, deleted := range map[string]int{"one Pod is deleted": 1, "all Pods are deleted": 3} {
		t.Run(name, func(t *testing.T) {
			s, canary := withOnDeleteCanary(t, v1alpha1.StatefulSet, 3, 15*time.Second)
			canary.timing.stuck = true
			for _, p := range canary.live()[:deleted] {
				canary.deletePod(p)
			}
			canary.resync()
			s.c.advance(time.Hour)
			s.expectBlockedBy(canary)
			if requeststatus.Restarting(&s.c.objects.request(canary.key).Status) {
				t.Error("the canary counts toward the concurrency limits, and no deadline ends that")
			}

			canary.updateSpec(func(spec *workloadSpec) { spec.replicas = 0 })
			s.c.advance(time.Hour)
			s.expectCanaryFailed(s.w)
		})
	}
}
