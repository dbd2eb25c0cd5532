package histories

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// This file has what happens around a restart, and how KICK reads it.

func (s *scenario) status() *v1alpha1.KickRequestStatus { return &s.c.Objects.Request(s.w.Key).Status }

func (s *scenario) stalled() bool {
	return meta.IsStatusConditionTrue(s.status().Conditions, v1alpha1.ConditionStalled)
}

// slowRestart returns a Deployment 45 seconds into a restart that takes three minutes.
func slowRestart(t *testing.T) *scenario {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.w.Timing.Startup = time.Minute
	s.rotate("2")
	s.c.Advance(45 * time.Second)
	s.expectRestarts(1)
	return s
}

func (s *scenario) undo() { s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Stamp = "" }) }

func TestAPodMayWaitFiveMinutesForANode(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.w.Timing.Schedule = 8 * time.Minute
	s.rotate("2")
	for range 28 {
		if s.c.Advance(10 * time.Second); s.stalled() {
			t.Fatal(s.c.DescribeRequest(s.w))
		}
	}
	s.w.Timing.Schedule = time.Second
	s.c.Advance(90 * time.Second)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "fix what blocks the new Pods")
	if message := s.status().Ready().Message; strings.Contains(message, "undo") {
		t.Errorf("an undo would end the restart: %s", message)
	}
	s.c.Advance(5 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectRestarts(1)
}

func TestARevertedCommitThatRestoresAPrunedSourceRestartsNothing(t *testing.T) {
	const usesOthers = 7
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.c.Advance(time.Minute)
	s.w.Timing.Startup = 24 * time.Hour
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = usesOthers })
	s.c.Advance(time.Second)
	restore := func() { s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-1"}) }
	s.c.Remove(simulator.DB)
	s.c.Advance(95 * time.Second)
	restore()
	s.w.Timing.Startup = time.Second
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 0 })
	s.c.Advance(time.Hour)
	s.expectRestarts(0)

	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = usesOthers })
	s.c.Remove(simulator.DB)
	s.c.Advance(2 * time.Hour)
	if record := s.c.Records().Get(runner.SourceKey(simulator.DB)); record != nil {
		t.Errorf("no Pod uses the source any more, and its record stays: %+v", record)
	}
}

func TestOnlyAWriteThatMayBeAnUndoEndsARestart(t *testing.T) {
	for name, tc := range map[string]struct {
		write func(*scenario)
		undo  bool
	}{
		"Terraform scales up":           {func(s *scenario) { s.w.WriteBack("terraform", "", 4) }, false},
		"Terraform scales down":         {func(s *scenario) { s.w.WriteBack("terraform", "", 2) }, false},
		"kubectl rollout undo":          {(*scenario).undo, true},
		"helm rollback, to fewer Pods":  {func(s *scenario) { s.w.WriteBack("helm", "", 2) }, true},
		"Terraform's Helm provider":     {func(s *scenario) { s.w.WriteBack("terraform-provider-helm", "", 2) }, true},
		"kubectl replace with a backup": {func(s *scenario) { s.w.WriteBack("kubectl-replace", "", 2) }, true},
		"an undo after Terraform has scaled": {func(s *scenario) {
			s.w.WriteBack("terraform", s.w.Spec.ID.Stamp, 4)
			s.c.Advance(time.Second)
			s.undo()
		}, true},
		"an undo while an autoscaler scales": {func(s *scenario) {
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 4 })
			s.undo()
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			s := slowRestart(t)
			tc.write(s)
			s.c.Advance(20 * time.Minute)
			if tc.undo {
				s.expectStalled(v1alpha1.ReasonRolledBack, "kubectl kick restart")
				s.expectRestarts(1)
			} else {
				s.expectPhase(v1alpha1.PhaseSucceeded)
				s.expectFresh()
			}
		})
	}
}

// The manager has had no answer to its last restart, so the annotation of the restart before is the last one that it knows to have set.
func TestAnEarlierAnnotationDoesNotPassForTheRestartThatWasRemoved(t *testing.T) {
	for _, kind := range []v1alpha1.WorkloadKind{v1alpha1.Deployment, v1alpha1.StatefulSet, v1alpha1.DaemonSet} {
		t.Run(string(kind), func(t *testing.T) {
			s := newScenario(t, kind, 1).withLeader()
			s.rotate("2")
			s.c.Advance(time.Hour)
			earlier := s.w.Spec.ID.Stamp
			s.c.LosesRestartAnswers = true
			s.w.Timing.Startup = 20 * time.Second
			s.rotate("3")
			s.c.Advance(5 * time.Second)
			s.expectRestarts(2)
			s.c.LosesRestartAnswers = false
			s.c.LosesRestarts = true
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Stamp = earlier })
			s.c.Advance(5 * time.Minute)
			s.expectPhase(v1alpha1.PhaseExecuting)
			s.c.LosesRestarts = false
			s.c.Advance(time.Hour)
			s.expectPhase(v1alpha1.PhaseSucceeded)
			s.expectFresh()
		})
	}
}

func TestAFailureEndsWhenNoStalePodIsLeft(t *testing.T) {
	s := slowRestart(t)
	s.undo()
	for _, p := range s.w.Live() {
		if p.Revision.ID.Stamp != "" {
			continue
		}
		s.c.Advance(5 * time.Minute)
		s.expectPhase(v1alpha1.PhaseFailed)
		p.Evict()
	}
	s.c.Advance(5 * time.Minute)
	s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	s.expectRestarts(1)
}

// revertAtOnce is an operator that resets the template, for an hour.
func (s *scenario) revertAtOnce() {
	for range 3600 {
		s.c.Advance(time.Second)
		s.undo()
	}
}

func TestTheHistoryHasTheFailureOfTheRequest(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.w.Timing.Startup = time.Minute
	s.w.Timing.Controller = 900 * time.Millisecond
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.MinInterval = &v1alpha1.Duration{Duration: 30 * time.Second}
	})
	s.rotate("2")
	s.revertAtOnce()
	s.expectStalled(v1alpha1.ReasonStampRemoved, "4 times")
	if last := s.status().History[0]; last.Result != v1alpha1.ReasonStampRemoved || last.Failure == "" {
		t.Errorf("the history says %+v", last)
	}
}

func TestAQuickUndoStandsIfTheNewPodCrashes(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.rotate("2" + string(simulator.Crashes))
	s.c.Advance(20 * time.Second)
	s.undo()
	s.c.Advance(20 * time.Minute)
	s.expectStalled(v1alpha1.ReasonRolledBack, "kubectl kick restart")
	s.expectRestarts(1)
}

func TestAFailureEndsSoonAfterItsPolicyUnlessThePolicyReturns(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withLeader()
	s.rotateToCrash()
	s.c.Advance(2 * time.Minute)
	s.undo()
	s.c.Advance(5 * time.Minute)
	s.c.DeletePolicy("all")
	s.c.Advance(time.Minute)
	s.editPolicy(func(*v1alpha1.KickPolicySpec) {})
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseFailed)
	s.expectRestarts(1)

	s.c.DeletePolicy("all")
	s.c.Advance(6 * time.Minute)
	s.expectPhase(v1alpha1.PhaseNoLongerRequired)
}
