package request_test

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// asArgoRollout makes the workload an Argo Rollout with this restartAt, and with a ready Pod from each of the seconds.
func (f *fixture) asArgoRollout(restartAt string, seconds ...float64) *argo.Eviction {
	replicas := int32(len(seconds))
	e := &argo.Eviction{Rollout: &argo.Rollout{Spec: argo.Spec{Replicas: &replicas, RestartAt: restartAt}}}
	e.Rollout.ReplicaSets = []appsv1.ReplicaSet{{
		Spec: appsv1.ReplicaSetSpec{Replicas: &replicas}, Status: appsv1.ReplicaSetStatus{AvailableReplicas: replicas},
	}}
	f.pods = nil
	for _, second := range seconds {
		f.pods = append(f.pods, freshness.Pod{CreatedAt: at(second), ScheduledAt: at(second)})
		e.Pods = append(e.Pods, rollout.Pod{CreatedAt: at(second), Ready: true})
	}
	state := e.Rollout.StateFromPods(e.Pods, f.now)
	f.facts.Stamp = restartAt
	f.facts.Eviction = e
	f.facts.Rollout = state
	f.revision = *e.Rollout.Revision(state)
	return e
}

func TestAnArgoRolloutIsRestartedOnceAndCheckedByItsPods(t *testing.T) {
	f := newFixture(t)
	f.now = at(70)
	f.facts.Changes[db] = at(60.5)
	f.asArgoRollout("", 1, 60, 65)
	stamp := f.decide().Stamp
	if stamp != "2026-08-06T12:01:01Z" {
		t.Fatalf("the stamp is %q, want the second after the change", stamp)
	}
	f.asArgoRollout(stamp, 71, 60, 65)
	f.decide()
	f.asArgoRollout(stamp, 71, 72, 65)
	f.decide()
	f.expect("Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded")
}

func TestAnExternalRestartOfAnArgoRolloutIsFollowed(t *testing.T) {
	f := newFixture(t)
	f.now = at(70)
	f.podSummary.ProgressedAt = at(69)
	f.asArgoRollout("2026-08-06T12:01:05Z", 1, 69)
	f.decide()
	f.asArgoRollout("2026-08-06T12:01:05Z", 70, 69)
	f.decide()
	f.expect("WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

func TestAScheduledRestartProvesNothing(t *testing.T) {
	f := newFixture(t)
	f.asArgoRollout("2026-08-06T18:00:00Z", 1, 1)
	if step := f.decide(); step.Stamp != "2026-08-06T12:01:01Z" || !strings.Contains(f.status.Ready().Message, "scheduled for") {
		t.Errorf("got the stamp %q with %q", step.Stamp, f.status.Ready().Message)
	}
}

func TestTheHistoryNamesAScheduledRestartThatWasOverwritten(t *testing.T) {
	const first, second = "2026-08-06T18:00:00Z", "2026-08-07T18:00:00Z"
	f := newFixture(t)
	for _, scheduled := range []string{first, second} {
		f.asArgoRollout(scheduled, 1, 1)
		f.asArgoRollout(f.decide().Stamp, 1, 1)
		if f.decide(); len(f.status.History) != 1 || f.status.History[0].ReplacedRestartAt != scheduled {
			t.Errorf("got %+v, want one restart in place of %s", f.status.History, scheduled)
		}
		f.advance(50)
	}
}

func TestARemovedRestartAtIsNoRollback(t *testing.T) {
	for _, after := range []float64{5, 50} {
		f := newFixture(t)
		f.facts.Writes = []rollout.ManagerWrite{{Manager: "rollouts-controller", At: at(62)}}
		f.asArgoRollout("", 1, 1)
		f.asArgoRollout(f.decide().Stamp, 62, 1)
		f.decide()
		f.advance(after)
		f.asArgoRollout("", 62, 1)
		if f.decide(); f.reason() != v1alpha1.ReasonStamping || strings.Contains(f.status.Ready().Message, "rollouts-controller") {
			t.Errorf("after %v seconds: got %+v", after, f.status.Ready())
		}
		if f.advance(10); f.decide().Stamp == "" {
			t.Errorf("after %v seconds: restartAt is not written again", after)
		}
	}
}

// The request no longer records the first value, for example because it has ended in between.
func TestARestartAtThatKICKHasWrittenIsNotUsedAgain(t *testing.T) {
	first := newFixture(t)
	first.asArgoRollout("", 1, 1)
	written := first.decide().Stamp

	f := newFixture(t)
	f.asArgoRollout("", 1, 1)
	f.facts.IssuedStamp = written
	if stamp := f.decide().Stamp; stamp <= written {
		t.Errorf("restartAt is %q after %q", stamp, written)
	}
}

func TestDowntimeNeedsAPolicyThatAcceptsIt(t *testing.T) {
	f := newFixture(t)
	f.asArgoRollout("", 1)
	f.decide()
	f.manage(false, v1alpha1.Restart{Downtime: v1alpha1.DowntimeAccept})
	f.decide()
	f.expect("WaitingForGate/Downtime", "Executing/Stamping")
}

func TestARestartThatStallsTheControllerIsCancelled(t *testing.T) {
	f := newFixture(t)
	two := []disruption.Budget{{Name: "one", Selector: labels.Everything()}, {Name: "two", Selector: labels.Everything()}}
	f.asArgoRollout("", 1, 1)
	stamp := f.decide().Stamp
	f.asArgoRollout(stamp, 1, 1).Budgets = two
	first := f.decide()
	repeated := f.decide()
	if !first.CancelRestart || !repeated.CancelRestart {
		t.Fatal("the stamp has to be removed, also after a crash")
	}
	f.advance(600)
	f.asArgoRollout("", 1, 1).Budgets = two
	if step := f.decide(); step.CancelRestart || step.Stamp != "" || f.reason() != v1alpha1.ReasonEvictionBlocked {
		t.Fatalf("got %+v", step)
	}
	f.asArgoRollout("", 1, 1)
	if next := f.decide().Stamp; next <= stamp {
		t.Errorf("the stamp %q follows %q", next, stamp)
	}
}

func TestAReferencedDeploymentIsNeitherRestartedNorReportedFresh(t *testing.T) {
	f := newFixture(t)
	f.facts.TemplateUser = assess.TemplateUser{Kind: v1alpha1.ArgoRollout, Name: "shop"}
	f.decide()
	f.advance(10)
	f.facts.Changes[db] = at(65)
	if f.decide(); !strings.Contains(f.status.Ready().Message, "rollout/shop") || !f.status.LatestObservedDependencyChange.Time.Equal(at(65)) {
		t.Errorf("got %+v", f.status)
	}
	f.facts.TemplateUser = assess.TemplateUser{Forbidden: true}
	f.decide()
	f.facts.TemplateUser = assess.TemplateUser{}
	f.decide()
	f.expect("NoLongerRequired/TemplateOnly", "NoLongerRequired/TemplateOnly", "NoLongerRequired/TemplateOnly", "Executing/Stamping")
}

func TestStalePodsBehindAWorkloadRefNeedUserAction(t *testing.T) {
	f := newFixture(t)
	f.facts.Name = "web"
	f.facts.Rollout.Replicas = 1
	f.pods[0].Name = "web-1-a"
	f.facts.TemplateUser = assess.TemplateUser{Kind: v1alpha1.ArgoRollout, Name: "shop"}
	if f.decide(); !strings.Contains(f.status.Ready().Message, "(web-1-a); somebody has to replace those Pods; to see whether") {
		t.Errorf("got %+v", f.status)
	}
	f.advance(10)
	f.startPods(70)
	f.decide()
	f.advance(10)
	f.facts.Changes[db] = at(80)
	f.decide()
	f.facts.TemplateUser.Kind = v1alpha1.Deployment // Flagger replaces the Pods of its target.
	f.decide()
	const stale, ended = "WaitingForRollout/OwnPodsStale", "NoLongerRequired/TemplateOnly"
	f.expect(stale, ended, stale, ended)
}

func TestADeploymentWithoutPodsIsUnverifiedIfArgoRolloutsAreForbidden(t *testing.T) {
	f := newFixture(t)
	f.facts.TemplateUser.Forbidden = true
	for replicas, unverified := range map[int32]bool{0: true, 2: false} {
		f.facts.Rollout.Replicas = replicas
		podReport := podreport.Of(nil, &f.facts, f.now)
		if podReport.Unverified.Any() != unverified || strings.Contains(podReport.Message(), "rollouts.argoproj.io") != unverified {
			t.Errorf("%d replicas: got %q", replicas, podReport.Message())
		}
	}
}
