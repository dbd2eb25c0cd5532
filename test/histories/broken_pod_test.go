package histories

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/skip"
)

// withOneBrokenPod restarts a canary, and the last of its new Pods to start has the defect. The scenario's workload is the follower.
func withOneBrokenPod(t *testing.T, kind v1alpha1.WorkloadKind, flaw defect) (*scenario, *workload) {
	s, canary := withSoakingCanary(t, kind, workloadSpec{})
	s.rotate("2" + string(inOnePod+flaw))
	return s, canary
}

// withSoakingCanary adds a labelled canary with several Pods and a soak time of 15s.
func withSoakingCanary(t *testing.T, kind v1alpha1.WorkloadKind, spec workloadSpec) (*scenario, *workload) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	spec.replicas = 4
	if kind == v1alpha1.DaemonSet {
		spec.replicas = 2
	}
	canary := s.c.create(kind, "canary", spec, fastTiming)
	canary.parallel = true
	canary.labels = map[string]string{v1alpha1.CanaryLabel: "true"}
	canary.store()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
	s.setCanarySoak(15 * time.Second)
	s.startLeader()
	s.c.advance(time.Minute)
	return s, canary
}

func TestACanaryDoesNotPassWhileOneOfItsPodsIsBroken(t *testing.T) {
	skip.IfShort(t)
	scaleAfter := func(d time.Duration) func(*workload) {
		return func(w *workload) {
			w.c.advance(d)
			w.scaleTo(w.spec.replicas + 1)
		}
	}
	for name, then := range map[string]func(*workload){
		"it is scaled up during the rollout": scaleAfter(time.Second),
		"it is scaled up afterwards":         scaleAfter(2 * time.Minute),
		"it is scaled up after its deadline": scaleAfter(time.Hour),
		"the broken Pod is deleted too": func(w *workload) {
			scaleAfter(2 * time.Minute)(w)
			w.c.advance(2 * time.Minute)
			w.deletePod(w.pods[slices.IndexFunc(w.pods, (*pod).broken)])
			w.resync()
		},
		"it is restarted again": func(w *workload) {
			w.c.advance(time.Hour)
			w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(w.c.now), RequestedBy: "alice"})
		},
	} {
		for _, kind := range builtinKinds {
			for _, flaw := range []defect{crashes, exits, staysNotReady} {
				t.Run(fmt.Sprint(name, "/", kind, flaw), func(t *testing.T) {
					s, canary := withOneBrokenPod(t, kind, flaw)
					then(canary)
					s.c.advance(time.Hour)
					s.expectCanaryFailed(s.w)
					s.rotate("3")
					s.c.advance(time.Hour)
					s.expectPhase(v1alpha1.PhaseSucceeded)
				})
			}
		}
	}
}

func TestAnAddedPodWithoutANodeRaisesNoAlarm(t *testing.T) {
	for _, kind := range builtinKinds {
		s, canary := withOneBrokenPod(t, kind, noDefect)
		s.c.advance(12 * time.Second)
		canary.timing.schedule = 24 * time.Hour
		canary.scaleTo(canary.spec.replicas + 1)
		s.c.advance(time.Minute)
		s.expectPhase(v1alpha1.PhaseSucceeded)
		if got := s.c.describeRequest(canary); !strings.Contains(got, "(added by scaling)") {
			t.Errorf("the %s is %s", kind, got)
		}
	}
}

func TestAPodThatTheChangeHasBrokenAheadOfTheRestartExcusesNothing(t *testing.T) {
	s, canary := withOneBrokenPod(t, v1alpha1.Deployment, noDefect)
	s.c.advance(time.Hour)
	s.suspend(true)
	s.rotate("3" + string(inOnePod+crashes))
	canary.deletePod(canary.live()[canary.fragile])
	canary.resync()
	s.c.advance(time.Minute)
	s.suspend(false)
	s.c.advance(time.Hour)
	s.expectStalled(v1alpha1.ReasonCanaryFailed, "deployment/canary")
}

func TestAManualRestartAfterAFailureFailsWithTheSameBrokenPod(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.w.parallel = true
		s.w.scaleTo(4)
		if s.w.isDaemonSet() {
			s.w.fragile = 3
		}
		s.withLeader().rotate("2" + string(inOnePod+crashes))
		for range 2 {
			s.c.advance(time.Hour)
			s.expectPhase(v1alpha1.PhaseFailed)
			s.askForRestart()
		}
		s.rotate("3")
		s.c.advance(time.Hour)
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

func TestAPodThatHasAlwaysCrashedRaisesNoAlarmDuringTheRestart(t *testing.T) {
	s := newScenario(t, v1alpha1.DaemonSet, 1)
	s.w.makeFaulty(0)
	s.withLeader().forbidAlarms()
	s.rotate("2")
	s.c.advance(2 * time.Minute)
	s.replaceOutdated() // As a larger maxUnavailable would.
	s.expectOneRestartFixes()
	s.expectMessage("already down before the restart")
}
