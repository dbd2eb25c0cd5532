package histories

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	canaries "github.com/kick-dev/kick/internal/core/canary"
)

// withLabelledCanary has a quiet period, in which a deploy can bring a change before KICK does.
func withLabelledCanary(t *testing.T, kind v1alpha1.WorkloadKind, spec workloadSpec) (*scenario, *workload) {
	s := newScenario(t, v1alpha1.Deployment, 1)
	spec.replicas = 2
	canary := s.c.create(kind, "canary", spec, fastTiming)
	canary.labelAsCanary()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
		p.Restart.Canary = 1
		p.Restart.QuietPeriod = &v1alpha1.Duration{Duration: 20 * time.Second}
		p.Restart.MaxQuiet = p.Restart.QuietPeriod
	})
	s.startLeader()
	s.c.advance(time.Minute)
	return s, canary
}

func (s *scenario) expectAwaitingCanary(text string) {
	s.Helper()
	s.expectMessage(v1alpha1.ReasonAwaitingCanary)
	s.expectMessage(text)
}

func TestALabelledCanaryWithOnDeleteGoesFirstWithoutAReadyPod(t *testing.T) {
	for _, kind := range []v1alpha1.WorkloadKind{v1alpha1.StatefulSet, v1alpha1.DaemonSet} {
		t.Run(string(kind), func(t *testing.T) {
			s, canary := withLabelledCanary(t, kind, workloadSpec{onDelete: true})
			canary.takeDown()
			s.c.advance(5 * time.Minute)
			s.rotate("2")
			s.expectToFollowOnDelete(canary)
		})
	}
	t.Run("in another namespace", func(t *testing.T) {
		s, first := withCopies(t, 1, defaultQuiet)
		canary := s.c.create(v1alpha1.DaemonSet, qualified("agent", "team1"), workloadSpec{replicas: 1, onDelete: true}, fastTiming)
		canary.labelAsCanary()
		s.c.advance(time.Minute)
		canary.takeDown()
		s.c.advance(5 * time.Minute)
		s.copyTo("2", "2", first, s.w)
		s.expectToFollowOnDelete(canary)
	})
}

func (s *scenario) expectToFollowOnDelete(canary *workload) {
	s.Helper()
	s.c.advance(2 * time.Minute)
	s.expectRestarts(1)
	s.expectMessage(v1alpha1.ReasonAwaitingCanary)
	canary.timing.stuck = false
	canary.followAdvice()
	s.c.advance(5 * time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestACanaryThatIsDownAfterItsDeployStallsItsFollowersAtTheDeadline(t *testing.T) {
	for name, tc := range map[string]struct {
		kind v1alpha1.WorkloadKind
		spec workloadSpec
	}{
		"rolling Deployment":   {kind: v1alpha1.Deployment},
		"Recreate":             {v1alpha1.Deployment, workloadSpec{recreate: true}},
		"rolling StatefulSet":  {kind: v1alpha1.StatefulSet},
		"OnDelete StatefulSet": {v1alpha1.StatefulSet, workloadSpec{onDelete: true}},
		"rolling DaemonSet":    {kind: v1alpha1.DaemonSet},
		"OnDelete DaemonSet":   {v1alpha1.DaemonSet, workloadSpec{onDelete: true}},
	} {
		t.Run(name, func(t *testing.T) {
			s, canary := withLabelledCanary(t, tc.kind, tc.spec)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) {
				p.Restart.RolloutDeadline = &v1alpha1.Duration{Duration: 5 * time.Minute}
			})
			for _, value := range []string{"2", "3"} { // The first proceed does not cover the second change.
				s.rotate(value)
				s.c.advance(2 * time.Second)
				canary.deployAndGoDown()
				s.c.advance(290 * time.Second)
				s.expectAwaitingCanary("kubectl kick proceed deployment/web -n shop")
				s.c.advance(20 * time.Second)
				s.expectStalled(v1alpha1.ReasonCanaryFailed, "has no available Pod")
				s.w.proceedWith(v1alpha1.Proceed{})
				s.c.advance(time.Minute)
				s.expectPhase(v1alpha1.PhaseSucceeded)
			}
		})
	}
}

func TestProceedSkipsACanaryOfAnotherNamespaceThatHasNotStarted(t *testing.T) {
	for chosenBy, start := range map[string]func(*testing.T) (*scenario, *workload){
		"namespace": func(t *testing.T) (*scenario, *workload) { return withCanaryNamespace(t, "team1") },
		"label": func(t *testing.T) (*scenario, *workload) {
			s, first := withCopies(t, 1, defaultQuiet)
			first.labelAsCanary()
			return s, first
		},
	} {
		for name, tc := range map[string]struct {
			block  func(*workload)
			reason string
		}{
			"paused": {(*workload).pauseRollouts, v1alpha1.ReasonAwaitingCanary},
			"stuck":  {(*workload).deployUnready, v1alpha1.ReasonAwaitingCanary},
			"down":   {(*workload).deployAndGoDown, v1alpha1.ReasonCanaryFailed},
		} {
			t.Run(chosenBy+"/"+name, func(t *testing.T) {
				s, first := start(t)
				s.c.managers[0].stop()
				s.copyTo("2", "2", first)
				tc.block(first)
				s.startLeader()
				s.c.advance(time.Minute)
				s.copyTo("2", "2", s.w)
				for _, tooWeak := range []v1alpha1.Proceed{{Override: true}, {AllNamespaces: true}} {
					s.w.proceedWith(tooWeak)
					s.c.advance(20 * time.Minute)
				}
				s.expectMessage(tc.reason)
				s.expectRestarts(0)
				s.w.proceedAsFollower()
				s.c.advance(time.Minute)
				s.expectPhase(v1alpha1.PhaseSucceeded)
			})
		}
	}
}

func TestSkippingACanaryOutlastsTheLeaderAndWhateverTheCanaryDoes(t *testing.T) {
	for name, then := range map[string]func(*workload){
		"stays":   func(*workload) {},
		"deleted": func(w *workload) { w.c.deleteWorkload(w) },
		"resumed": (*workload).unblock,
	} {
		t.Run(name, func(t *testing.T) {
			s, canary := withLabelledCanary(t, v1alpha1.Deployment, workloadSpec{})
			late := s.c.create(v1alpha1.Deployment, "late", workloadSpec{replicas: 1}, fastTiming)
			s.c.advance(time.Minute)
			late.pauseRollouts()
			canary.pauseRollouts()
			canary.timing.stuck = true
			s.changeKey("a")
			s.w.proceedWith(v1alpha1.Proceed{})
			s.c.advance(time.Minute)
			s.w.deleteRequest()
			then(canary)
			s.replaceLeader()
			s.c.advance(time.Hour)
			late.unblock()
			s.c.advance(time.Minute)
			s.w = late
			s.expectPhase(v1alpha1.PhaseSucceeded)
			if got := s.status().History[0].Proceeded; len(got) != 1 {
				t.Errorf("the history has %+v", got)
			}
		})
	}
}

func TestOneProceedSkipsACanaryForTheChangesInTheMessageAndNoLaterOne(t *testing.T) {
	for _, changesAgain := range []bool{false, true} {
		t.Run(fmt.Sprint(changesAgain), func(t *testing.T) {
			s, small := withCanary(t)
			s.w.updateSpec(func(spec *workloadSpec) { spec.id.layout = small.spec.id.layout })
			small.labelAsCanary()
			small.pauseRollouts()
			s.c.advance(time.Minute)
			s.c.write(cfg, map[string]string{"a": contentMark + "-2"})
			s.changeKey("a")
			s.expectAwaitingCanary(cfg.DisplayName())
			s.expectMessage(db.DisplayName())
			s.c.managers[0].stop()
			s.w.proceedWith(v1alpha1.Proceed{})
			want := 1
			if changesAgain {
				s.rotate("3")
				want = 0
			}
			s.startLeader()
			s.c.advance(time.Hour)
			s.expectRestarts(want)
		})
	}
}

func TestACanaryThatWaitsForItsWindowRaisesNoAlarmEvenIfItIsDown(t *testing.T) {
	s, canary := withLabelledCanary(t, v1alpha1.Deployment, workloadSpec{})
	s.c.editPolicy("later", func(p *v1alpha1.KickPolicySpec) {
		p.Discovery.WorkloadSelector = metav1.LabelSelector{MatchLabels: canary.labels}
		opens := fmt.Sprintf("0 %d * * *", s.c.now.UTC().Add(6*time.Hour).Hour())
		p.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: opens, Duration: "1h"}}
	})
	canary.takeDown()
	s.c.advance(5 * time.Minute)
	s.changeKey("a")
	s.expectAwaitingCanary("has not started its restart")

	canary.timing.stuck = false
	canary.timing.startup = 3 * time.Minute
	canary.updateSpec(func(spec *workloadSpec) { spec.id.image += 2 })
	for _, p := range canary.live() {
		p.evict()
	}
	s.c.advance(2 * time.Minute)
	s.expectMessage(v1alpha1.ReasonAwaitingCanary) // A late deploy gets its time too.
}

func TestTheLongSoakOfADeployedCanaryRaisesNoAlarmAndCanBeSkipped(t *testing.T) {
	s, first := withCanaryNamespace(t, "team1")
	spec := s.c.objects[address{"ClusterKickPolicy", "copies"}].(*v1alpha1.ClusterKickPolicy).Spec
	spec.Restart.CanarySoak = &v1alpha1.Duration{Duration: 3 * time.Hour}
	s.c.setClusterPolicy("copies", spec)
	s.c.managers[0].stop()
	s.copyTo("2", "2", first, s.w)
	first.updateSpec(func(spec *workloadSpec) { spec.id.image += 2 })
	s.startLeader()
	s.c.advance(time.Hour)
	s.expectAwaitingCanary("soak time")
	s.w.proceedAsFollower()
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestStalledFollowersChooseTheSafestCanaryOnceTheLabelIsGone(t *testing.T) {
	s, canary := withLabelledCanary(t, v1alpha1.Deployment, workloadSpec{})
	s.c.create(v1alpha1.Deployment, "api", workloadSpec{replicas: 3, recreate: true}, fastTiming)
	canary.pauseRollouts()
	canary.takeDown()
	s.c.advance(time.Minute)
	s.changeKey("a")
	s.expectStalled(v1alpha1.ReasonCanaryFailed, "has no available Pod")
	canary.labels = nil
	canary.store()
	s.c.advance(5 * time.Minute)
	if patches := s.c.trace.Patches; len(patches) != 2 || patches[0].Recreates {
		t.Errorf("%s\nwant two restarts, the rolling update first", s.c.recentLog())
	}
}

func TestSkippingACanaryWithoutAnOverrideDoesNotCountForAClusterPolicy(t *testing.T) {
	s, canary := withLabelledCanary(t, v1alpha1.Deployment, workloadSpec{})
	canary.pauseRollouts()
	s.w.pauseRollouts()
	s.changeKey("a")
	s.w.proceedWith(v1alpha1.Proceed{})
	s.c.advance(time.Minute)
	s.c.setClusterPolicy("strict", v1alpha1.ClusterKickPolicySpec{Restart: v1alpha1.Restart{Canary: 1}})
	s.c.advance(time.Minute)
	s.w.unblock()
	s.c.advance(time.Hour)
	s.expectAwaitingCanary("--override")
	s.w.proceedWith(v1alpha1.Proceed{Override: true})
	s.c.advance(time.Minute)
	s.expectPhase(v1alpha1.PhaseSucceeded)
}

func TestANewLeaderReadsTheCopyOfALabelledCanaryBeforeItChoosesAnother(t *testing.T) {
	s, first := withCopies(t, 1, defaultQuiet)
	first.labelAsCanary()
	first.pauseRollouts()
	for value := 2; value < 30; value++ { // Each leader works in another order.
		s.c.managers[0].stop()
		s.copyTo(fmt.Sprint(value), "2", first, s.w)
		s.c.advance(time.Minute)
		s.startLeader()
		s.c.advance(time.Minute)
	}
	s.expectRestarts(0)
}

func TestTheOwnerOfACanarySkipsItForTheChangesOfSeveralKeys(t *testing.T) {
	s, first := withCopies(t, 1, defaultQuiet)
	first.labelAsCanary()
	first.pauseRollouts()
	s.copyTo("2", "1", first, s.w)
	s.copyTo("2", "2", first, s.w)
	r := s.c.objects.request(first.key).DeepCopy()
	r.Generation++
	r.Spec.Proceed = &v1alpha1.Proceed{Stamp: canaries.UnstartedID(r), Override: true, RequestedBy: "alice"}
	s.c.put(r)
	s.expectOneRestartFixes()

	s.copyTo("3", "2", first, s.w)
	s.c.advance(time.Hour)
	s.expectRestarts(1)
}
