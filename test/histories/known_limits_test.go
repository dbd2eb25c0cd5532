package histories

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Each test shows a limit that the manual names, and that its way out works.

func TestDeletingTheRequestEndsARestartWithAnUnrelatedUnreadyPod(t *testing.T) {
	for name, tc := range map[string]struct {
		kind          v1alpha1.WorkloadKind
		beforeRestart func(*scenario)
	}{
		"another member is the standby afterwards": {v1alpha1.StatefulSet, func(s *scenario) {
			s.w.onRestart = func() { s.w.faulty = map[int]bool{1: true} }
		}},
		"a crashing Pod is created again": {v1alpha1.DaemonSet, func(s *scenario) { s.replacePod(time.Minute) }},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t, tc.kind, 1)
			s.w.parallel = true
			s.w.updateSpec(func(spec *workloadSpec) { spec.onDelete = true })
			s.w.makeFaulty(0)
			s.withLeader().suspend(true)
			g := s.scanBeforeRotation()
			g.storeValue("2")
			tc.beforeRestart(s)
			s.suspend(false)
			s.replaceOutdated()
			s.expectNoRevocation(g, v1alpha1.ReasonRolloutBlocked)
			if advice := s.advice(); !strings.Contains(advice, "kubectl delete kickrequest/"+requestAddress(s.w.key).name) {
				t.Errorf("explain advises: %s", advice)
			}
			s.w.deleteRequest()
			s.expectRevocation(g)
			s.expectRestarts(1)
		})
	}
}

func TestProceedFreesTheFollowersOfACanaryThatKeepsGrowing(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.Deployment, noDefect)
	canary.timing.startup = 30 * time.Second
	s.c.repeat(20*time.Second, func() { canary.scaleTo(canary.spec.replicas + 1) })
	s.c.advance(5 * time.Minute)
	s.expectMessage(v1alpha1.ReasonAwaitingCanary)
	canary.proceed()
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestACorrectionFollowsACanaryThatScalingDownHasLetPass(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.DaemonSet, crashes)
	s.c.advance(time.Minute)
	canary.scaleTo(1)
	s.c.advance(5 * time.Minute)
	s.expectMessage(v1alpha1.ReasonPodsCrashing)
	s.rotate("3")
	s.c.advance(time.Hour)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestProceedPassesAWreckThatHasFailedWithTwoSources(t *testing.T) {
	s, _ := withTwoSecrets(t, templateID{layout: readsBoth, imageCrashes: true}, templateID{layout: readsBoth})
	writeBoth := func(value string) {
		s.writeBothKeys(db, value)
		s.writeBothKeys(mail, value)
		s.c.advance(time.Hour)
	}
	s.setPaused(true)
	writeBoth("2")
	s.setPaused(false)
	s.c.advance(time.Hour)
	writeBoth("3")
	s.expectStalled(v1alpha1.ReasonCanaryFailed, "deployment/a")
	for range 2 { // Once for each source.
		if s.stalled() {
			s.w.proceedAsFollower()
		}
		s.c.advance(time.Hour)
	}
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestProceedPassesACanaryWhoseRequestWasDeletedDuringItsSoak(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.Deployment, noDefect)
	s.c.advance(12 * time.Second)
	canary.timing.schedule = 24 * time.Hour
	canary.scaleTo(canary.spec.replicas + 1) // Only the request knows that this Pod replaces none.
	canary.deleteRequest()
	s.c.advance(time.Hour)
	s.expectCanaryFailed(s.w)
	s.w.proceedAsFollower()
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}
