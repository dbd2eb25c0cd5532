package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// Emptying a Secret updates no timestamp, so only the request knows of that change once the ledger is lost.
func TestAnEmptiedSecretOutlastsTheLossOfTheLedger(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.Advance(time.Minute)
		s.c.Write(simulator.DB, map[string]string{})
		s.c.Advance(time.Minute)
		s.c.Managers[0].Stop()
		s.c.LoseLedger()
		s.startLeader()
		s.c.Advance(time.Hour)
		if reason := simulator.ReasonOf(&s.c.Objects.Request(s.w.Key).Status); reason != v1alpha1.ReasonMissingSource {
			s.Errorf("the request is %s\n%s", reason, s.c.RecentLog())
		}
		s.expectRestarts(0)

		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		s.expectFresh()
	})
}

func TestARollbackToARevisionFromTheSecondOfAChangeIsRestarted(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 1 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
	s.startLeader()
	s.c.Advance(time.Minute)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Image++ })
	s.c.Advance(990 * time.Millisecond)
	s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
	for _, broken := range []bool{true, false} {
		s.c.Advance(time.Minute)
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.ImageMissing = broken })
	}
	s.c.Advance(time.Minute)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAPodThatIsReplacedDuringTheQuietPeriodNeedsNoRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.Replicas = 1 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
	})
	s.c.StartManager(2*time.Second, 0)
	s.c.Advance(time.Minute)
	s.rotate("2")
	s.c.Advance(3600 * time.Millisecond) // The watch shows the new Pod only after the quiet period.
	s.w.DeletePod(s.w.Live()[0])
	s.w.Resync()
	s.c.Advance(time.Hour)
	s.expectRestarts(0)
	s.expectFresh()
}

func TestContentThatIsRevertedBeforeKICKReadsItIsNoticed(t *testing.T) {
	for podReplaced, restarts := range map[bool]int{true: 1, false: 0} {
		forEachKind(t, func(s *scenario) {
			s.c.StartManager(time.Minute, 0)
			s.c.Advance(time.Hour)
			s.rotate("2")
			if podReplaced {
				s.replacePod(10 * time.Second)
			}
			s.rotate("1")
			s.c.Advance(time.Hour)
			s.expectRestarts(restarts)
			s.expectFresh()
		})
	}
}

// The kubelet reports the old run of a hung container until it has started the next one.
func TestContentThatIsRevertedWhileAHungContainerStartsAgainIsNoticed(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.c.Advance(time.Hour)
	s.suspend(true)
	s.w.Timing.Kill = time.Second
	s.w.Timing.Create = 20 * time.Second
	s.rotate("2")
	s.w.Pods[0].Hang(s.w.Pods[0].Containers[0])
	s.c.Advance(2 * time.Second)
	s.rotate("1")
	s.c.Advance(time.Minute)
	s.suspend(false)
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAPodThatStartedWithoutAnOptionalSourceIsRestartedWhenTheSourceReturns(t *testing.T) {
	for podReplaced, restarts := range map[bool]int{true: 1, false: 0} {
		forEachKind(t, func(s *scenario) {
			s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + "-1"})
			s.c.Advance(time.Minute)
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 2 })
			s.startLeader()
			for range 6 { // A Helm hook does this at each upgrade.
				s.c.Advance(time.Hour)
				s.c.Remove(simulator.Config)
				s.c.Write(simulator.Config, s.c.PreviousContent(simulator.Config, 0))
			}
			s.c.Advance(time.Hour)
			s.c.Remove(simulator.Config)
			if podReplaced {
				s.replacePod(10 * time.Second)
			}
			s.c.Write(simulator.Config, s.c.PreviousContent(simulator.Config, 0))
			s.c.Advance(time.Hour)
			s.expectRestarts(restarts)
			s.expectFresh()
		})
	}
}

func TestAFailedUpgradeThatRecreatesAnOptionalSourceUnchangedBlocksNoRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark})
	s.c.Advance(time.Minute)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Layout = 2 })
	s.c.Advance(time.Minute)
	chart := s.c.InstallChart(map[sourceref.Source]bool{simulator.Config: true}, s.w)
	s.startLeader()
	s.c.Advance(time.Hour)
	failing := simulator.Upgrade{Values: chart.CurrentValues(), Pre: simulator.Job{Duration: 20 * time.Second, Fails: true}}
	failing.Templates[s.w] = simulator.TemplateID{Layout: s.w.Spec.ID.Layout, Image: 7}
	for _, k := range s.w.Pods[0].Containers {
		s.w.Pods[0].Crash(k) // Nothing shows that the container does not start again without the ConfigMap.
	}
	chart.Upgrade(failing)
	s.c.Advance(time.Hour)
	s.rotate("2")
	s.c.Advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
}

func TestAKeyThatIsRemovedAfterAnotherWriteWhileKICKIsDownIsNoticed(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-1", "b": simulator.ContentMark + "-1"})
		s.startLeader()
		s.c.Advance(time.Hour)
		s.c.Managers[0].Stop()
		s.c.Annotate(simulator.DB, true)
		s.c.Advance(time.Minute)
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.Image++ })
		s.c.Advance(time.Minute)
		s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-1"})
		s.c.Advance(time.Hour)
		s.startLeader()
		s.c.Advance(time.Hour)
		s.expectRestarts(2)
		s.expectFresh()
	})
}

func TestAStaleWorkloadWhoseRolloutNeverEndsGetsARequest(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.c.Advance(time.Minute)
	s.deployImage(true)
	s.c.Advance(time.Minute)
	s.rotate("2")
	s.c.Advance(time.Minute)
	s.w.DeleteRequest()
	s.c.Advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "")
}

func TestANewLeaderChecksThePodsThatAWorkloadHasAdopted(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.suspend(true)
	s.rotate("2") // KICK finds this change at its first read.
	m := s.startLeader()
	s.c.Advance(time.Minute)
	m.Stop()
	previous := s.w
	s.c.Orphan(previous)
	s.w = s.c.Create(previous.Key.Kind, previous.Key.Name, previous.Spec, simulator.FastTiming)
	s.w.AdoptPods(previous)
	s.c.Advance(time.Minute)
	s.startLeader()
	s.c.Advance(time.Minute)
	s.suspend(false)
	s.c.Advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

// The first leader knew that the Pod is stale. The next leader finds neither that knowledge nor a request.
func TestAPodFromTheSecondOfAChangeIsRestartedAfterItsRequestAndLeaderAreGone(t *testing.T) {
	for name, loseRequest := range map[string]func(*scenario){
		"the request is deleted": func(s *scenario) {
			s.c.Managers[0].Stop()
			s.w.DeleteRequest()
		},
		"the policy is deleted": func(s *scenario) {
			s.c.DeletePolicy("all")
			s.c.Advance(2 * s.c.TTL)
			s.c.Managers[0].Stop()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.runSinglePod(0)
			s.suspend(true)
			s.replacePod(500 * time.Millisecond)
			s.c.Write(simulator.DB, map[string]string{"a": simulator.ContentMark + "-2"})
			s.c.Advance(time.Minute)
			loseRequest(s)
			s.suspend(false)
			s.startLeader()
			s.expectOneRestartFixes()
		})
	}
}

// Without a policy, KICK does not know that the timestamp of the change is that of a creation in the second of the Pod.
func TestAnOnDeleteRestartKeepsWaitingWhenItsPolicyIsDeleted(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.w = s.c.Create(v1alpha1.DaemonSet, "new", simulator.WorkloadSpec{Replicas: 1, OnDelete: true, ExtraSource: simulator.Mail}, simulator.FastTiming)
	s.c.Advance(700 * time.Millisecond)
	s.c.Write(simulator.Mail, map[string]string{"a": simulator.ContentMark})
	s.c.Advance(5 * time.Second)
	s.startLeader()
	s.c.Advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)

	s.c.DeletePolicy("all")
	s.c.Advance(time.Minute)
	s.c.Managers[0].Stop()
	s.startLeader()
	s.c.Advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.replacePod(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestRevertRestartsOnlyPodsThatStartedInBetween(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		content := s.c.Sources[simulator.DB].Data
		gap := func(meanwhile func()) {
			s.c.Advance(time.Minute)
			s.c.Write(simulator.DB, map[string]string{})
			s.c.Advance(time.Minute)
			s.expectPhase(v1alpha1.PhaseWaitingForGate)
			meanwhile()
			s.c.Advance(time.Minute)
			s.c.Write(simulator.DB, content)
			s.c.Advance(time.Minute)
		}
		for range 6 {
			gap(func() {})
		}
		s.expectRestarts(0)
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
		gap(func() { s.w.DeletePod(s.w.Live()[0]); s.w.Resync() })
		s.expectRestarts(1)
		s.expectFresh()
	})
}

func TestAWaitEndsAfterARevertByRecreatingTheSource(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1).withDefaults().withLeader()
	s.rotate("2")
	s.c.Advance(time.Second)
	s.c.Remove(simulator.DB)
	s.restoreSecret()
	s.c.Advance(time.Hour)
	s.expectRestarts(0)
	s.expectFresh()
	if output, _, err := (runner.Terminal{Cluster: s.c}).Wait(runner.WaitFor(s.w), time.Minute); err != nil {
		t.Errorf("%s%v", output, err)
	}
}
