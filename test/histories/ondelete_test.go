package histories

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/test/histories/judge"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
	"github.com/kick-dev/kick/test/internal/must"
)

// forOnDelete runs a scenario a minute after KICK has restarted a workload with OnDelete for the given value.
func forOnDelete(t *testing.T, value string, run func(*scenario)) {
	for _, kind := range []v1alpha1.WorkloadKind{v1alpha1.StatefulSet, v1alpha1.DaemonSet} {
		t.Run(string(kind), func(t *testing.T) {
			s := newScenario(t, kind, 1)
			s.w.Parallel = true
			s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true })
			s.startLeader()
			s.c.Advance(time.Minute)
			s.rotate(value)
			s.c.Advance(time.Minute)
			run(s)
		})
	}
}

// replaceOutdated is an operator that replaces each Pod of an outdated revision.
func (s *scenario) replaceOutdated() {
	s.c.Advance(time.Minute)
	for _, p := range s.w.Live() {
		if p.Outdated() {
			p.Evict()
			s.c.Advance(time.Minute)
		}
	}
}

func TestOnDeleteRestartsAgainOnceAStalePodHasTheCurrentRevision(t *testing.T) {
	for name, change := range map[string]func(*scenario){
		"a change": func(s *scenario) { s.rotate("3") },
		"a revert": func(s *scenario) { s.rotate("1") },
		"a manual restart": func(s *scenario) {
			s.w.RequestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.Now), RequestedBy: "alice"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			forOnDelete(t, "2", func(s *scenario) {
				s.replacePod(time.Minute)
				s.suspend(true)
				change(s)
				s.c.Advance(time.Hour)
				s.expectPhase(v1alpha1.PhaseWaitingForGate)
				s.expectRestarts(1)
				s.suspend(false)
				s.replaceOutdated()
				s.expectRestarts(2)
				s.expectPhase(v1alpha1.PhaseSucceeded)
				s.expectFresh()
				if first := s.status().History[1]; first.Result != v1alpha1.ResultSuperseded {
					s.Errorf("the first restart is %+v", first)
				}
			})
		})
	}
}

func TestOnDeleteNeedsNoRestartWhileAllStalePodsAreOutdated(t *testing.T) {
	forOnDelete(t, "2", func(s *scenario) {
		s.rotate("3")
		s.replaceOutdated()
		s.expectOneRestartFixes()
	})
}

func TestOnDeleteClaimsNoReplacementAfterARevert(t *testing.T) {
	forOnDelete(t, "2", func(s *scenario) {
		s.rotate("1")
		s.c.Advance(time.Minute)
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
		if status := s.status(); strings.Contains(status.Ready().Message, "replaced") || status.History[0].Result != v1alpha1.ResultSuperseded {
			s.Errorf("the status is %+v", status)
		}
	})
}

func TestOnDeleteDoesNotSucceedWithABrokenPod(t *testing.T) {
	forOnDelete(t, "2"+string(simulator.InOnePod+simulator.StaysNotReady), func(s *scenario) {
		s.replaceOutdated()
		s.c.Advance(time.Hour)
		s.expectStalled(v1alpha1.ReasonRolloutBlocked, "does not become ready")
		s.rotate("3")
		s.replaceOutdated()
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

// advice is the line "To do" of kubectl kick explain.
func (s *scenario) advice() string { return s.answer().ToDo.String() }

func (s *scenario) answer() explain.Answer {
	cluster := s.c.PluginSession(io.Discard).Cluster
	target := must.Value(cluster.Workload(runner.QuietContext, runner.QueueKey(s.w.Key)))
	return explain.Of(must.Value(must.Value(inspect.New(runner.QuietContext, cluster, simulator.Namespace)).Gather(runner.QuietContext, target))).Answer
}

func TestOnDeleteRaisesNoAlarmWhenAReplacedPodFailsItsProbeBriefly(t *testing.T) {
	forOnDelete(t, "2", func(s *scenario) {
		s.forbidAlarms()
		s.replacePod(time.Hour)
		s.w.Live()[2].FailProbe(15 * time.Second)
		s.replaceOutdated()
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

func TestOnDeleteAdvisesNoDeletionWhileAPodIsMissing(t *testing.T) {
	s := newScenario(t, v1alpha1.StatefulSet, 1)
	s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.OnDelete = true })
	s.w.MakeFaulty(0)
	g := s.withLeader().scanBeforeRotation()
	g.StoreValue("2")
	s.c.Advance(time.Minute)
	s.w.Live()[2].Evict()
	s.c.Advance(time.Minute)
	s.expectStalled(v1alpha1.ReasonRolloutBlocked, "keep the ready Pods, and fix or delete Pod web-0")
	s.expectNoRevocation(g, "keep the ready Pods")
	if advice := s.advice(); !strings.HasPrefix(advice, "keep the ready Pods") {
		t.Errorf("explain advises: %s", advice)
	}
	clear(s.w.Faulty)
	s.replaceOutdated()
	s.expectRevocation(g)
}

func TestOnDeleteAdvisesWaitingForTheLastNewPod(t *testing.T) {
	forOnDelete(t, "2", func(s *scenario) {
		s.replacePod(time.Minute)
		s.replacePod(time.Minute)
		before := s.advice()
		s.w.Timing.Stuck = true
		s.replacePod(5 * time.Minute)
		if after := s.advice(); !strings.HasPrefix(before, "delete") || !strings.HasPrefix(after, "to read the logs of a new Pod") {
			s.Errorf("explain advises %q, and then %q", before, after)
		}
	})
}

func TestOnDeleteAdvisesDeletingAPodThatACorrectionWouldFix(t *testing.T) {
	forOnDelete(t, "2"+string(simulator.StaysNotReady), func(s *scenario) {
		s.replacePod(time.Minute)
		unready := s.w.Live()[2]
		s.rotate("3")
		s.c.Advance(time.Minute)
		s.expectMessage("old and not ready: " + unready.Name)
		if advice := s.advice(); !strings.HasPrefix(advice, "keep the ready Pods, and first delete those that are old and not ready: "+unready.Name) {
			s.Errorf("explain advises %q", advice)
		}
		unready.Evict()
		s.replaceOutdated()
		s.expectPhase(v1alpha1.PhaseSucceeded)
	})
}

func TestOnDeleteAdvisesKeepingAnUnreadyOldPodWhileANewOneCrashes(t *testing.T) {
	forOnDelete(t, "2"+string(simulator.Crashes), func(s *scenario) {
		s.replacePod(5 * time.Minute)
		s.w.Live()[0].FailProbe(10 * time.Second)
		s.c.Advance(3 * time.Second)
		if advice := s.advice(); !strings.HasPrefix(advice, "keep the ready Pods") {
			s.Errorf("explain advises %q", advice)
		}
	})
}

func TestOnDeleteWaitsForItsNewPodsIfAnOldOneHasTheValueAlready(t *testing.T) {
	forOnDelete(t, "2", func(s *scenario) {
		s.replaceOutdated()
		s.suspend(true)
		s.w.Fragile = 2
		s.rotate("3" + string(simulator.InOnePod+simulator.Crashes))
		s.replacePod(time.Minute)
		s.suspend(false)
		s.c.Advance(time.Minute)
		s.replacePod(time.Minute)
		s.replacePod(time.Hour)
		s.expectStalled(v1alpha1.ReasonRolloutBlocked, "does not become ready")
	})
}

func TestTheJudgeRejectsASuccessBeforeABrokenPodHasStarted(t *testing.T) {
	forOnDelete(t, "2"+string(simulator.Crashes), func(s *scenario) {
		s.w.Timing.Pull = time.Minute
		s.replacePod(time.Second)
		trace := s.c.Trace
		trace.Completions = []judge.Completion{{At: s.c.Now, Workload: trace.StateOf(s.w)}}
		s.c.Advance(5 * time.Minute)
		if broken := trace.Broken(); len(broken) != 1 || !strings.HasPrefix(broken[0], "Sound Pods") {
			s.Errorf("the judge says %q", broken)
		}
		trace.Completions = nil
	})
}

func TestOnDeleteRaisesNoAlarmWhileOrderedPodsStartSlowly(t *testing.T) {
	forOnDelete(t, "2", func(s *scenario) {
		s.forbidAlarms()
		s.w.Parallel = false
		s.w.Timing.Startup = 3 * time.Minute
		for _, p := range s.w.Live() {
			p.Evict()
		}
		s.expectOneRestartFixes()
	})
}

func TestACrashingPodWithOnDeleteRaisesTheAlarmSoon(t *testing.T) {
	for _, replicas := range []int32{1, 3} {
		for _, flaw := range []simulator.Defect{simulator.Crashes, simulator.Exits} {
			t.Run(fmt.Sprint(replicas, flaw), func(t *testing.T) {
				s := newScenario(t, v1alpha1.StatefulSet, 1).withDefaults()
				s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) {
					spec.OnDelete = true
					spec.Replicas = replicas
				})
				s.withLeader().c.Advance(time.Hour)
				s.rotate("2" + string(flaw))
				s.c.Advance(time.Minute)
				s.replacePod(0)
				if !s.stallsWithin(2*time.Minute, func(int) {}) {
					t.Errorf("no alarm: %s", s.c.DescribeRequest(s.w))
				}
			})
		}
	}
}
