package histories

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// commitOf is an upgrade that gives the Secret a value, and waits for the Pods as Flux does.
func commitOf(ch *chart, value string) upgrade {
	u := upgrade{values: ch.currentValues(), wait: true}
	u.content[db] = map[string]string{"a": contentMark + "-" + value}
	return u
}

func withStrategy(t *testing.T, how strategy) *scenario {
	s := newScenario(t, how.kind, 1)
	s.w.parallel = !how.ordered
	s.w.updateSpec(func(spec *workloadSpec) {
		spec.recreate = how.recreate
		spec.onDelete = how.onDelete
	})
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Discovery.Kinds = allKinds })
	return s
}

// afterRollback has a healthy workload under a HelmRelease that has rolled an upgrade back.
func afterRollback(t *testing.T) *scenario {
	s := recreating(t)
	ch := s.installHelmRelease()
	ch.upgrade(upgrade{values: ch.currentValues(), post: job{fails: true}, wait: true, rollBack: true})
	s.c.advance(time.Hour)
	return s
}

func TestAHealthyWorkloadKeepsItsPodsWhileAnotherFailsTheUpgrade(t *testing.T) {
	for _, how := range strategies {
		t.Run(how.name, func(t *testing.T) {
			s := withStrategy(t, how)
			worker := s.c.create(v1alpha1.Deployment, "worker", workloadSpec{replicas: 1}, fastTiming)
			ch := s.installHelmRelease(worker)
			bad := commitOf(ch, "2"+string(staysNotReady))
			bad.templates[worker] = templateID{image: 1, imageMissing: true}
			bad.rollBack = true
			ch.upgrade(bad)
			s.c.advance(time.Minute)
			s.expectMessage("/web -n shop --override")
			s.c.advance(time.Hour)
			s.expectRestarts(0)
			if ch.deployed().rollbackTo != 1 {
				t.Error("the rollback has not succeeded")
			}
		})
	}
}

func TestARevertHealsUnderAHelmReleaseWheneverItDoesWithoutGitOps(t *testing.T) {
	for _, how := range strategies {
		for _, fault := range []defect{staysNotReady, crashes, inOnePod + staysNotReady} {
			for _, delay := range []time.Duration{20 * time.Second, 3 * time.Minute, 2 * progressDeadline} {
				t.Run(fmt.Sprint(how.name, fault, "/", delay), func(t *testing.T) {
					play := func(provider v1alpha1.GitOpsProvider) *scenario {
						s := withStrategy(t, how)
						ch := s.installHelmRelease()
						ch.underFlux = provider == v1alpha1.ProviderFlux
						s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.GitOps.Provider = provider })
						ch.upgrade(commitOf(ch, "2"+string(fault)))
						s.c.advance(delay)
						s.expectRestarts(1)
						ch.upgrade(commitOf(ch, "1"))
						s.c.advance(30 * time.Minute)
						return s
					}
					mustHeal := play(v1alpha1.ProviderNone).w.delivered() || how.kind == v1alpha1.Deployment
					if s := play(v1alpha1.ProviderFlux); mustHeal && !s.w.delivered() {
						t.Errorf("%s\nthe workload stays broken", s.c.recentLog())
					}
				})
			}
		}
	}
}

func TestAfterARollbackARotationWaitsUntilAPodHasFailed(t *testing.T) {
	s := afterRollback(t)
	s.rotate("2")
	s.c.advance(time.Minute)
	s.w.live()[1].failProbe(30 * time.Second)
	s.c.advance(time.Hour)
	s.expectMessage(v1alpha1.ReasonOutOfSync)
	s.w.live()[0].failProbe(time.Hour)
	s.c.advance(90 * time.Second)
	s.expectRestarts(1)
	s.expectFresh()
}

func TestAPodThatNeverBecomesReadyEndsTheWaitForItsOwnerWithoutAnEvent(t *testing.T) {
	s := afterRollback(t)
	s.rotate("2" + string(staysNotReady))
	s.c.advance(2 * time.Second)
	s.w.updateSpec(func(spec *workloadSpec) { spec.replicas++ })
	s.c.advance(2 * time.Second)
	s.rotate("3")
	s.c.advance(30 * time.Second)
	s.expectMessage(v1alpha1.ReasonOutOfSync)
	s.c.advance(40 * time.Second)
	s.expectRestarts(1)
}

func TestAPartlyUnreadyWorkloadThatWaitsForAHealthyCanaryHearsOfTheOverride(t *testing.T) {
	s := recreating(t)
	canary := s.c.create(v1alpha1.Deployment, "canary", workloadSpec{replicas: 1}, fastTiming)
	canary.labelAsCanary()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Restart.Canary = 1 })
	ch := s.installHelmRelease(canary)
	s.w.live()[0].failProbe(time.Hour)
	ch.upgrade(commitOf(ch, "2"))
	s.c.advance(2 * time.Minute)
	s.expectAwaitingCanary("/web -n shop --override")
	s.w.requestManualRestart(v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(s.c.now), RequestedBy: "alice", Override: true})
	s.c.advance(2 * time.Minute)
	s.expectRestarts(2)
}

func TestADeadNodeDoesNotEndTheWaitForAnOwner(t *testing.T) {
	s := afterRollback(t)
	s.w.updateSpec(func(spec *workloadSpec) { spec.recreate = false })
	s.rotate("2")
	s.w.loseNode(s.w.live()[0].node)
	s.c.advance(time.Hour)
	s.expectRestarts(0)
}

func TestAHookThatWaitsForKICKGetsItsRestartUnderAHelmRelease(t *testing.T) {
	s := recreating(t)
	ch := s.installHelmRelease()
	u := commitOf(ch, "2")
	u.applyDelay = time.Minute // The request is waiting by then, and only Helm's record announces the hook.
	u.post = job{awaitsKICK: true}
	ch.upgrade(u)
	s.c.advance(2 * time.Minute)
	s.expectRestarts(1)
	if ch.deployed().number != 2 {
		t.Error("the upgrade has not succeeded")
	}
}

func TestAFailedMigrationBlocksEvenABrokenWorkload(t *testing.T) {
	s := recreating(t)
	ch := s.installHelmRelease()
	ch.hookSources = map[sourceref.Source]bool{db: true}
	s.w.live()[0].failProbe(2 * time.Hour)
	u := commitOf(ch, "2")
	u.templates[s.w] = templateID{image: 1}
	u.pre = job{duration: time.Minute, fails: true}
	ch.upgrade(u)
	s.c.advance(time.Hour)
	s.expectMessage(v1alpha1.ReasonReleaseFailed)
	s.expectRestarts(0)
}

func TestACorrectionThatWaitsAtTheGateIsNamed(t *testing.T) {
	for _, fault := range []defect{staysNotReady, crashes} {
		forEachKind(t, func(s *scenario) {
			s.startLeader()
			s.rotate("2" + string(fault))
			s.c.advance(3 * time.Minute)
			s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.Suspend = true })
			s.rotate("3")
			s.c.advance(20 * time.Second)
			s.expectMessage("a newer change of secret/db has to wait")
			s.expectMessage("is suspended")
			if advice := (terminal{c: s.c, editor: true}).run("explain " + s.w.key.String()); !strings.Contains(advice, "To do:  set spec.suspend") {
				s.Errorf("explain advises: %s", advice)
			}
		})
	}
}

func TestExplainRepeatsThatACorrectionWaitsForHelm(t *testing.T) {
	s := recreating(t)
	ch := s.installHelmRelease()
	s.editPolicy(func(p *v1alpha1.KickPolicySpec) { p.GitOps.Provider = v1alpha1.ProviderNone })
	s.rotate("2" + string(staysNotReady))
	s.c.advance(2 * time.Minute)
	ch.hookSources = map[sourceref.Source]bool{db: true}
	u := commitOf(ch, "3")
	u.pre = job{duration: 4 * time.Minute}
	ch.upgrade(u)
	s.c.advance(time.Minute)
	if answer := s.answer(); !strings.Contains(answer.Why, "Helm is upgrading") {
		t.Errorf("explain says: %+v", answer)
	}
}

func TestFollowersLearnThatTheCanarysDeployMayBeFailingOnTheChange(t *testing.T) {
	for _, recreate := range []bool{false, true} {
		s, canary := withLabelledCanary(t, v1alpha1.Deployment, workloadSpec{recreate: recreate})
		s.rotate("2" + string(crashes))
		s.c.advance(2 * time.Second)
		canary.updateSpec(func(spec *workloadSpec) { spec.id.image += 2 })
		s.c.advance(3 * time.Minute)
		s.expectAwaitingCanary("may be failing on this change")
		answer := s.answer()
		if !strings.Contains(answer.Why, "may be failing") || !strings.Contains(answer.ToDo.String(), "kubectl kick explain deployment/canary") {
			t.Errorf("explain says: %+v", answer)
		}
	}
}
