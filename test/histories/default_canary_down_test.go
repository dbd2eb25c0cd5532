package histories

import (
	"fmt"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/simulator"
)

func TestAWorkloadThatIsDownNeitherWaitsForTheDefaultCanaryNorReplacesIt(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults().asFollower()
	s.setCanarySoak(10 * time.Minute)
	spec := simulator.WorkloadSpec{Replicas: 1, ID: simulator.TemplateID{ImageCrashes: true}}
	down := s.c.Create(v1alpha1.Deployment, "down", spec, simulator.FastTiming)
	s.c.Advance(time.Hour)
	s.withLeader().rotate("2")
	s.c.Advance(time.Minute)
	if down.Spec.ID.Stamp == "" {
		t.Errorf("the workload that is down: %s", s.c.DescribeRequest(down))
	}
	s.expectAwaitingCanary("deployment/first")
	s.c.Advance(15 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestAWorkloadThatWasDownIsNoDefaultCanaryEvenIfItRestartsFirst(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults()
	spec := simulator.WorkloadSpec{Replicas: 1, ID: simulator.TemplateID{ImageCrashes: true}}
	s.c.Create(v1alpha1.Deployment, "down", spec, simulator.FastTiming)
	s.c.Advance(time.Hour)
	s.setPaused(true)
	s.withLeader().rotate("2")
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.setPaused(false)
	s.c.Advance(5 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

// An autoscaler adds a Pod while the bad value waits for its window. That Pod crashes, so its workload looks unhealthy.
func TestAWorkloadThatAlreadyFailsOnTheValueGoesBeforeOneThatWouldGoDown(t *testing.T) {
	for _, kind := range simulator.BuiltinKinds {
		for _, leaderChanges := range []bool{false, true} {
			t.Run(fmt.Sprint(kind, "/", leaderChanges), func(t *testing.T) {
				s := recreating(t).withDefaults()
				scaled := s.c.Create(kind, "scaled", simulator.WorkloadSpec{Replicas: 1}, simulator.FastTiming)
				s.c.Advance(time.Minute)
				s.withLeader().closeWindow()
				s.rotateToCrash()
				s.c.Advance(time.Minute)
				scaled.ScaleTo(2)
				if s.c.Advance(30 * time.Minute); leaderChanges {
					s.replaceLeader()
				}
				s.c.Advance(24 * time.Hour)
				if simulator.CountReady(s.w.Pods) != int(s.w.Spec.Replicas) {
					t.Fatalf("the Recreate workload: %s", s.c.DescribeRequest(s.w))
				}
				s.fixSecret()
				s.c.Advance(48 * time.Hour)
				s.expectFresh()
			})
		}
	}
}

func TestAWorkloadThatFailedBeforeTheChangeDoesNotGoFirst(t *testing.T) {
	s := recreating(t).withDefaults()
	degraded := s.c.Create(v1alpha1.Deployment, "degraded", simulator.WorkloadSpec{Replicas: 1}, simulator.FastTiming)
	s.c.Advance(time.Minute)
	degraded.Timing.Stuck = true
	degraded.ScaleTo(2)
	s.c.Advance(time.Hour)
	s.withLeader().rotate("2")
	s.c.Advance(2 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestAWorkloadThatIsDownIsTheCanaryOnlyOfItsOwnSource(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults()
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
	s.c.Advance(time.Minute)
	spec := simulator.WorkloadSpec{Replicas: 1}
	spec.ID.Layout = 3 // This layout reads the whole Secret, and key a of the ConfigMap.
	spec.ID.ImageCrashes = true
	s.c.Create(v1alpha1.Deployment, "wreck", spec, simulator.FastTiming)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.MinInterval.Duration = 0 })
	s.c.RestartLimit = 1 // The wreck is urgent, and goes first.
	s.c.Advance(time.Hour)
	s.withLeader().rotate("2")
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-2"})
	s.c.Advance(time.Hour)
	s.expectFresh()
}

func TestAFormerCanaryThatIsStillDownBlocksNobodyWhateverTheClocks(t *testing.T) {
	for _, skew := range []time.Duration{-1700 * time.Millisecond, 0, 1700 * time.Millisecond} {
		s := newScenario(t, v1alpha1.Deployment, 1).withDefaults()
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 6 }) // This layout does not read the Secret.
		spec := simulator.WorkloadSpec{Replicas: 1}
		spec.ID.ImageCrashes = true
		s.c.Create(v1alpha1.Deployment, "wreck", spec, simulator.FastTiming)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = new(int32(1)) })
		s.c.StartManager(0, skew)
		s.c.Advance(time.Hour)
		s.rotate("2") // The only reader has a trial, which stays open.
		s.c.Advance(time.Hour)
		s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
			p.Restart.Canary = nil
			p.Restart.QuietPeriod.Duration = 0
		})
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 0 })
		s.c.Advance(time.Hour)
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Paused = true })
		s.rotate("3")
		s.c.Advance(time.Minute)
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Paused = false })
		s.c.Advance(time.Hour)
		s.expectFresh()
	}
}
