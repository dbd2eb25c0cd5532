package histories

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Emptying a Secret updates no timestamp, so only the request knows of that change once the ledger is lost.
func TestAnEmptiedSecretOutlastsTheLossOfTheLedger(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		s.c.advance(time.Minute)
		s.c.write(db, map[string]string{})
		s.c.advance(time.Minute)
		s.c.managers[0].stop()
		s.c.loseLedger()
		s.startLeader()
		s.c.advance(time.Hour)
		if reason := reasonOf(&s.c.objects.request(s.w.key).Status); reason != v1alpha1.ReasonMissingSource {
			s.Errorf("the request is %s\n%s", reason, s.c.recentLog())
		}
		s.expectRestarts(0)

		s.rotate("2")
		s.c.advance(time.Hour)
		s.expectRestarts(1)
		s.expectFresh()
	})
}

func TestARollbackToARevisionFromTheSecondOfAChangeIsRestarted(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 1 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
	s.startLeader()
	s.c.advance(time.Minute)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.image++ })
	s.c.advance(990 * time.Millisecond)
	s.c.write(db, map[string]string{"a": contentMark + "-2"})
	for _, broken := range []bool{true, false} {
		s.c.advance(time.Minute)
		s.w.updateSpec(func(spec *workloadSpec) { spec.id.imageMissing = broken })
	}
	s.c.advance(time.Minute)
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = false })
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAPodThatIsReplacedDuringTheQuietPeriodNeedsNoRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.w.updateSpec(func(spec *workloadSpec) { spec.replicas = 1 })
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 5 * time.Second}
		p.Restart.MaxQuiet = &v1alpha1.Duration{Duration: time.Minute}
	})
	s.c.startManager(2*time.Second, 0)
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(3600 * time.Millisecond) // The watch shows the new Pod only after the quiet period.
	s.w.deletePod(s.w.live()[0])
	s.w.resync()
	s.c.advance(time.Hour)
	s.expectRestarts(0)
	s.expectFresh()
}

func TestContentThatIsRevertedBeforeKICKReadsItIsNoticed(t *testing.T) {
	for podReplaced, restarts := range map[bool]int{true: 1, false: 0} {
		forEachKind(t, func(s *scenario) {
			s.c.startManager(time.Minute, 0)
			s.c.advance(time.Hour)
			s.rotate("2")
			if podReplaced {
				s.replacePod(10 * time.Second)
			}
			s.rotate("1")
			s.c.advance(time.Hour)
			s.expectRestarts(restarts)
			s.expectFresh()
		})
	}
}

// The kubelet reports the old run of a hung container until it has started the next one.
func TestContentThatIsRevertedWhileAHungContainerStartsAgainIsNoticed(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.c.advance(time.Hour)
	s.suspend(true)
	s.w.timing.kill = time.Second
	s.w.timing.create = 20 * time.Second
	s.rotate("2")
	s.w.pods[0].hang(s.w.pods[0].containers[0])
	s.c.advance(2 * time.Second)
	s.rotate("1")
	s.c.advance(time.Minute)
	s.suspend(false)
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAPodThatStartedWithoutAnOptionalSourceIsRestartedWhenTheSourceReturns(t *testing.T) {
	for podReplaced, restarts := range map[bool]int{true: 1, false: 0} {
		forEachKind(t, func(s *scenario) {
			s.c.write(cfg, map[string]string{"a": contentMark + "-1"})
			s.c.advance(time.Minute)
			s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = 2 })
			s.startLeader()
			for range 6 { // A Helm hook does this at each upgrade.
				s.c.advance(time.Hour)
				s.c.remove(cfg)
				s.c.write(cfg, s.c.previousContent(cfg, 0))
			}
			s.c.advance(time.Hour)
			s.c.remove(cfg)
			if podReplaced {
				s.replacePod(10 * time.Second)
			}
			s.c.write(cfg, s.c.previousContent(cfg, 0))
			s.c.advance(time.Hour)
			s.expectRestarts(restarts)
			s.expectFresh()
		})
	}
}

func TestAFailedUpgradeThatRecreatesAnOptionalSourceUnchangedBlocksNoRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.c.write(cfg, map[string]string{"a": contentMark})
	s.c.advance(time.Minute)
	s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = 2 })
	s.c.advance(time.Minute)
	chart := s.c.installChart(map[sourceref.Source]bool{cfg: true}, s.w)
	s.startLeader()
	s.c.advance(time.Hour)
	failing := upgrade{values: chart.currentValues(), pre: job{duration: 20 * time.Second, fails: true}}
	failing.templates[s.w] = templateID{layout: s.w.spec.id.layout, image: 7}
	for _, k := range s.w.pods[0].containers {
		s.w.pods[0].crash(k) // Nothing shows that the container does not start again without the ConfigMap.
	}
	chart.upgrade(failing)
	s.c.advance(time.Hour)
	s.rotate("2")
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
	s.expectFresh()
}

func TestAKeyThatIsRemovedAfterAnotherWriteWhileKICKIsDownIsNoticed(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.c.write(db, map[string]string{"a": contentMark + "-1", "b": contentMark + "-1"})
		s.startLeader()
		s.c.advance(time.Hour)
		s.c.managers[0].stop()
		s.c.annotate(db, true)
		s.c.advance(time.Minute)
		s.w.updateSpec(func(spec *workloadSpec) { spec.id.image++ })
		s.c.advance(time.Minute)
		s.c.write(db, map[string]string{"a": contentMark + "-1"})
		s.c.advance(time.Hour)
		s.startLeader()
		s.c.advance(time.Hour)
		s.expectRestarts(2)
		s.expectFresh()
	})
}

func TestAStaleWorkloadWhoseRolloutNeverEndsGetsARequest(t *testing.T) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	s.startLeader()
	s.c.advance(time.Minute)
	s.deployImage(true)
	s.c.advance(time.Minute)
	s.rotate("2")
	s.c.advance(time.Minute)
	s.w.deleteRequest()
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "")
}

func TestANewLeaderChecksThePodsThatAWorkloadHasAdopted(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.suspend(true)
	s.rotate("2") // KICK finds this change at its first read.
	m := s.startLeader()
	s.c.advance(time.Minute)
	m.stop()
	previous := s.w
	s.c.orphan(previous)
	s.w = s.c.create(previous.key.kind, previous.key.name, previous.spec, fastTiming)
	s.w.adoptPods(previous)
	s.c.advance(time.Minute)
	s.startLeader()
	s.c.advance(time.Minute)
	s.suspend(false)
	s.c.advance(time.Hour)
	s.expectRestarts(1)
	s.expectFresh()
}

// The first leader knew that the Pod is stale. The next leader finds neither that knowledge nor a request.
func TestAPodFromTheSecondOfAChangeIsRestartedAfterItsRequestAndLeaderAreGone(t *testing.T) {
	for name, loseRequest := range map[string]func(*scenario){
		"the request is deleted": func(s *scenario) {
			s.c.managers[0].stop()
			s.w.deleteRequest()
		},
		"the policy is deleted": func(s *scenario) {
			s.c.deletePolicy("all")
			s.c.advance(2 * s.c.ttl)
			s.c.managers[0].stop()
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, v1alpha1.Deployment, 1)
			s.runSinglePod(0)
			s.suspend(true)
			s.replacePod(500 * time.Millisecond)
			s.c.write(db, map[string]string{"a": contentMark + "-2"})
			s.c.advance(time.Minute)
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
	s.w = s.c.create(v1alpha1.DaemonSet, "new", workloadSpec{replicas: 1, onDelete: true, extraSource: mail}, fastTiming)
	s.c.advance(700 * time.Millisecond)
	s.c.write(mail, map[string]string{"a": contentMark})
	s.c.advance(5 * time.Second)
	s.startLeader()
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)

	s.c.deletePolicy("all")
	s.c.advance(time.Minute)
	s.c.managers[0].stop()
	s.startLeader()
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseExecuting)
	s.replacePod(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestRevertRestartsOnlyPodsThatStartedInBetween(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.startLeader()
		content := s.c.sources[db].data
		gap := func(meanwhile func()) {
			s.c.advance(time.Minute)
			s.c.write(db, map[string]string{})
			s.c.advance(time.Minute)
			s.expectPhase(v1alpha1.PhaseWaitingForGate)
			meanwhile()
			s.c.advance(time.Minute)
			s.c.write(db, content)
			s.c.advance(time.Minute)
		}
		for range 6 {
			gap(func() {})
		}
		s.expectRestarts(0)
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
		gap(func() { s.w.deletePod(s.w.live()[0]); s.w.resync() })
		s.expectRestarts(1)
		s.expectFresh()
	})
}
