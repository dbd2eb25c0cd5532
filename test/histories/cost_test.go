package histories

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/histories/runner"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// cost is what KICK spends on an event and its consequences.
type cost struct{ statusWrites, podLists, cachedReads, events int }

func (s *scenario) costOf(happen func()) (spent cost) {
	s.c.Trace.OnStatus = func(*simulator.Workload, *v1alpha1.KickRequestStatus) { spent.statusWrites++ }
	before := cost{podLists: s.c.PodPages.Served, cachedReads: s.c.CachedReads, events: len(s.c.Events)}
	happen()
	s.c.Trace.OnStatus = nil
	spent.podLists = s.c.PodPages.Served - before.podLists
	spent.cachedReads = s.c.CachedReads - before.cachedReads
	spent.events = len(s.c.Events) - before.events
	return spent
}

// costOfSharedChange restarts the readers of one Secret, five at a time.
func costOfSharedChange(t *testing.T, readers int, timing simulator.Timing, edit func(*v1alpha1.KickPolicySpec)) cost {
	s, workloads := burstOf(t, readers, 5, timing)
	s.withDefaults().editPolicy(edit)
	s.c.Advance(time.Minute)
	spent := s.costOf(func() {
		s.rotate("2")
		s.c.Advance(time.Hour)
	})
	s.expectRestarts(len(workloads))
	return spent
}

func TestAFollowerCostsOneStatusWriteAndTheSameAtAnyWidth(t *testing.T) {
	slowly := simulator.FastTiming
	slowly.Startup = 40 * time.Second
	for name, timing := range map[string]simulator.Timing{"quick Pods": simulator.FastTiming, "slow Pods": slowly} {
		t.Run(name, func(t *testing.T) {
			for _, readers := range []int{15, 60} {
				without := costOfSharedChange(t, readers, timing, withoutCanary)
				with := costOfSharedChange(t, readers, timing, func(*v1alpha1.KickPolicySpec) {})
				t.Logf("%d readers: %+v, and %+v with canary: 0", readers, with, without)
				if extra := with.statusWrites - without.statusWrites; extra > readers+2 {
					t.Errorf("%d readers cost %d further status writes", readers, extra)
				}
				if extra := (with.cachedReads - without.cachedReads) / readers; extra > 30 {
					t.Errorf("each of %d readers costs %d further reads of the cache", readers, extra)
				}
			}
		})
	}
}

func TestAPlaceInTheQueueCostsNoStatusWrite(t *testing.T) {
	slowly := simulator.FastTiming
	slowly.Startup = 25 * time.Second
	// The last readers wait for more than two minutes, and check the limit each minute.
	const readers, writesOfARestart = 25, 5
	if spent := costOfSharedChange(t, readers, slowly, withoutCanary); spent.statusWrites > readers*writesOfARestart {
		t.Errorf("%d status writes for %d restarts", spent.statusWrites, readers)
	}
}

func TestADeployThatNeedsNoRestartCostsLittle(t *testing.T) {
	for _, kind := range simulator.BuiltinKinds {
		// If the controller is late, KICK stores the wait before it knows the revision.
		for controllerDelay, most := range map[time.Duration]int{20 * time.Millisecond: 2, 3 * time.Second: 3} {
			t.Run(fmt.Sprint(kind, "/controller after ", controllerDelay), func(t *testing.T) {
				timing := simulator.FastTiming
				timing.Startup = 12 * time.Second
				timing.Controller = controllerDelay
				s := newEmptyScenario(t, 1)
				s.rotate("1")
				s.c.Advance(time.Minute)
				s.w = s.c.Create(kind, "web", simulator.WorkloadSpec{Replicas: 6}, timing)
				s.c.Advance(10 * time.Minute)
				s.withDefaults().withLeader()
				spent := s.costOf(func() {
					s.rotate("2")
					s.c.Advance(200 * time.Millisecond)
					s.w.DeployNextImage()
					s.c.Advance(10 * time.Minute)
				})
				s.expectRestarts(0)
				s.expectPhase(v1alpha1.PhaseNoLongerRequired)
				t.Logf("%+v", spent)
				if spent.statusWrites > most || spent.podLists > most+1 || spent.events > 1 {
					t.Errorf("the deploy costs %+v", spent)
				}
			})
		}
	}
}

func TestALateControllerCostsADeployNoFurtherListOfPods(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.withDefaults().withLeader()
		s.w.Timing.Startup = 5 * time.Second
		s.w.Timing.Controller = 2 * time.Second
		spent := s.costOf(func() {
			s.rotate("2")
			s.w.DeployNextImage()
			s.c.Advance(8 * time.Second)
		})
		s.expectPhase(v1alpha1.PhaseWaitingForRollout)
		if spent.podLists > 0 {
			s.Errorf("%d lists of Pods during a deploy that moves", spent.podLists)
		}
		s.c.Advance(10 * time.Minute)
		s.expectRestarts(0)
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
	})
}

func TestTheWaitForADeployIsStoredOnceItsSourcesAreRead(t *testing.T) {
	// KICK has read the ConfigMap of a deploy, and cannot read its Secret for some time.
	for unreadFor, want := range map[time.Duration]int{2 * time.Second: 1, 9 * time.Second: 2} {
		t.Run(unreadFor.String(), func(t *testing.T) {
			s := newEmptyScenario(t, 1)
			write := func(value string) {
				s.rotate(value)
				s.c.Write(simulator.Config, map[string]string{"a": simulator.ContentMark + value})
			}
			write("1")
			s.c.Advance(time.Minute)
			spec := simulator.WorkloadSpec{Replicas: 3, ExtraSource: simulator.Config}
			s.w = s.c.Create(v1alpha1.Deployment, "web", spec, simulator.FastTiming)
			s.c.Advance(time.Minute)
			s.withDefaults().withLeader()
			s.w.Timing.Startup = 15 * time.Second
			spent := s.costOf(func() {
				s.c.LosesSourceReads = true
				write("2")
				s.w.DeployNextImage()
				s.c.Advance(unreadFor)
				s.c.LosesSourceReads = false
				s.c.Advance(20*time.Second - unreadFor)
			})
			s.expectPhase(v1alpha1.PhaseWaitingForRollout)
			if causes := s.c.Objects.Request(s.w.Key).Status.Causes; spent.statusWrites != want || len(causes) != 2 {
				t.Errorf("%d status writes, want %d; the causes are %v", spent.statusWrites, want, causes)
			}
		})
	}
}

func TestAFixEndsAStallWithoutTheDelayForADeploy(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.withDefaults().withLeader()
		s.c.Write(simulator.DB, map[string]string{})
		s.c.Advance(time.Hour)
		s.expectStalled(v1alpha1.ReasonMissingSource, "secret/db")
		s.rotate("3")
		s.c.Advance(100 * time.Millisecond)
		if described := s.c.DescribeRequest(s.w); !strings.Contains(described, v1alpha1.ReasonQuietPeriod) {
			s.Errorf("the request is %s", described)
		}
	})
}

func TestADeployThatStopsMovingIsReportedWithinAMinute(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.withDefaults().withLeader()
		s.rotate("2")
		s.w.UpdateSpec(func(spec *simulator.WorkloadSpec) { spec.ID.ImageMissing = true })
		s.c.Advance(5 * time.Second)
		s.expectPhase(v1alpha1.PhaseWaitingForRollout)
		s.c.Advance(70 * time.Second)
		if !strings.Contains(s.c.DescribeRequest(s.w), v1alpha1.ReasonRolloutBlocked) {
			s.Errorf("the request is %s", s.c.DescribeRequest(s.w))
		}
	})
}

func TestAFirstStartListsOnlyThePodsOfAWorkloadThatIsUpToDate(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.withDefaults().withLeader()
		s.expectPhase(v1alpha1.PhaseNoLongerRequired)
		if s.c.RevisionLists > 0 {
			s.Errorf("%d lists of revisions", s.c.RevisionLists)
		}
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		if s.c.RevisionLists == 0 {
			s.Error("the lists of revisions are not counted")
		}
	})
}

func TestAnEarlierVersionIsReadOnlyIfTheWatchMayHaveMissedOne(t *testing.T) {
	forEachKind(t, func(s *scenario) {
		s.withDefaults().withLeader()
		s.rotate("2")
		s.c.Advance(time.Hour)
		s.expectRestarts(1)
		if s.c.EarlierVersionReads > 0 {
			s.Errorf("%d reads of earlier versions, although the watch has shown the only write", s.c.EarlierVersionReads)
		}

		s.c.Managers[0].BreakWatches(10 * time.Second)
		s.rotate("3")
		s.c.Advance(2 * time.Second)
		s.rotate("4")
		s.c.Advance(time.Hour)
		if versions := s.c.Records().Get(runner.SourceKey(simulator.DB)).Previous; len(versions) != 3 {
			s.Errorf("the ledger has %d earlier versions, want 1, 2 and 3", len(versions))
		}
	})
}
