package request_test

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// asArgoRollout makes the workload a Rollout with this restartAt, and with a ready Pod from each of the seconds.
func (w *fixture) asArgoRollout(restartAt string, seconds ...float64) *argo.Eviction {
	replicas := int32(len(seconds))
	e := &argo.Eviction{Rollout: &argo.Rollout{Spec: argo.Spec{Replicas: &replicas, RestartAt: restartAt}}}
	e.Rollout.ReplicaSets = []appsv1.ReplicaSet{{
		Spec: appsv1.ReplicaSetSpec{Replicas: &replicas}, Status: appsv1.ReplicaSetStatus{AvailableReplicas: replicas},
	}}
	w.pods = nil
	for _, second := range seconds {
		w.pods = append(w.pods, freshness.Pod{CreatedAt: at(second), ScheduledAt: at(second)})
		e.Pods = append(e.Pods, corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(at(second))},
			Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}},
		})
	}
	state := e.Rollout.StateFromPods(e.Pods, w.now)
	w.facts.Stamp = restartAt
	w.facts.Eviction = e
	w.facts.Rollout = state
	w.revision = *e.Rollout.Revision(state)
	return e
}

func TestAnArgoRolloutIsRestartedOnceAndCheckedByItsPods(t *testing.T) {
	w := newFixture(t)
	w.now = at(70)
	w.facts.Changes[db] = at(60.5)
	w.asArgoRollout("", 1, 60, 65)
	stamp := w.decide().Stamp
	if stamp != "2026-08-06T12:01:01Z" {
		t.Fatalf("the stamp is %q, want the second after the change", stamp)
	}
	w.asArgoRollout(stamp, 71, 60, 65)
	w.decide()
	w.asArgoRollout(stamp, 71, 72, 65)
	w.decide()
	w.expect("Executing/Stamping", "Executing/RollingOut", "Succeeded/Succeeded")
}

func TestAnExternalRestartOfAnArgoRolloutIsFollowed(t *testing.T) {
	w := newFixture(t)
	w.now = at(70)
	w.podSummary.ProgressedAt = at(69)
	w.asArgoRollout("2026-08-06T12:01:05Z", 1, 69)
	w.decide()
	w.asArgoRollout("2026-08-06T12:01:05Z", 70, 69)
	w.decide()
	w.expect("WaitingForRollout/RolloutInProgress", "NoLongerRequired/AlreadyFresh")
}

func TestAScheduledRestartProvesNothing(t *testing.T) {
	w := newFixture(t)
	w.asArgoRollout("2026-08-06T18:00:00Z", 1, 1)
	if step := w.decide(); step.Stamp != "2026-08-06T12:01:01Z" || !strings.Contains(w.status.Ready().Message, "scheduled for") {
		t.Errorf("got the stamp %q with %q", step.Stamp, w.status.Ready().Message)
	}
}

func TestTheHistoryNamesAScheduledRestartThatWasOverwritten(t *testing.T) {
	const first, midway = "2026-08-06T18:00:00Z", "2026-08-07T18:00:00Z"
	w := newFixture(t)
	for _, scheduled := range []string{first, midway} {
		w.asArgoRollout(scheduled, 1, 1)
		w.asArgoRollout(w.decide().Stamp, 1, 1)
		if w.decide(); len(w.status.History) != 1 || w.status.History[0].ReplacedRestartAt != scheduled {
			t.Errorf("got %+v, want one restart in place of %s", w.status.History, scheduled)
		}
		w.advance(50)
	}
}

func TestARemovedRestartAtIsNoRollback(t *testing.T) {
	for _, after := range []float64{5, 50} {
		w := newFixture(t)
		w.facts.Writes = []rollout.ManagerWrite{{Manager: "rollouts-controller", At: at(62)}}
		w.asArgoRollout("", 1, 1)
		w.asArgoRollout(w.decide().Stamp, 62, 1)
		w.decide()
		w.advance(after)
		w.asArgoRollout("", 62, 1)
		if w.decide(); w.reason() != v1alpha1.ReasonStamping || strings.Contains(w.status.Ready().Message, "rollouts-controller") {
			t.Errorf("after %v seconds: got %+v", after, w.status.Ready())
		}
		if w.advance(10); w.decide().Stamp == "" {
			t.Errorf("after %v seconds: restartAt is not written again", after)
		}
	}
}

func TestDowntimeNeedsAPolicyThatAcceptsIt(t *testing.T) {
	w := newFixture(t)
	w.asArgoRollout("", 1)
	w.decide()
	w.manage(false, v1alpha1.Restart{Downtime: v1alpha1.DowntimeAccept})
	w.decide()
	w.expect("WaitingForGate/Downtime", "Executing/Stamping")
}

func TestARestartThatStallsTheControllerIsCancelled(t *testing.T) {
	w := newFixture(t)
	two := []disruption.Budget{{Name: "one", Selector: labels.Everything()}, {Name: "two", Selector: labels.Everything()}}
	w.asArgoRollout("", 1, 1)
	stamp := w.decide().Stamp
	w.asArgoRollout(stamp, 1, 1).Budgets = two
	if first, repeated := w.decide(), w.decide(); !first.CancelRestart || !repeated.CancelRestart {
		t.Fatal("the stamp has to be taken back, also after a crash")
	}
	w.advance(600)
	w.asArgoRollout("", 1, 1).Budgets = two
	if step := w.decide(); step.CancelRestart || step.Stamp != "" || w.reason() != v1alpha1.ReasonEvictionBlocked {
		t.Fatalf("got %+v", step)
	}
	w.asArgoRollout("", 1, 1)
	if recheckAt := w.decide().Stamp; recheckAt <= stamp {
		t.Errorf("the stamp %q follows %q", recheckAt, stamp)
	}
}

func TestAReferencedDeploymentIsNeitherRestartedNorReportedFresh(t *testing.T) {
	w := newFixture(t)
	w.facts.TemplateUser = assess.TemplateUser{ID: canary.ID{Kind: v1alpha1.ArgoRollout, Name: "shop"}}
	w.decide()
	w.advance(10)
	w.facts.Changes[db] = at(65)
	if w.decide(); !strings.Contains(w.status.Ready().Message, "the Rollout shop") || !w.status.LatestObservedDependencyChange.Time.Equal(at(65)) {
		t.Errorf("got %+v", w.status)
	}
	w.facts.TemplateUser = assess.TemplateUser{Forbidden: true}
	w.decide()
	w.facts.TemplateUser = assess.TemplateUser{}
	w.decide()
	w.expect("NoLongerRequired/TemplateOnly", "NoLongerRequired/TemplateOnly", "NoLongerRequired/TemplateOnly", "Executing/Stamping")
}

func TestStalePodsBehindAWorkloadRefNeedUserAction(t *testing.T) {
	w := newFixture(t)
	w.facts.Name = "web"
	w.facts.Rollout.Replicas = 1
	w.pods[0].Name = "web-1-a"
	w.facts.TemplateUser = assess.TemplateUser{ID: canary.ID{Kind: v1alpha1.ArgoRollout, Name: "shop"}}
	if w.decide(); !strings.Contains(w.status.Ready().Message, "(web-1-a): delete them, or run kubectl scale deployment/web") {
		t.Errorf("got %+v", w.status)
	}
	w.advance(10)
	w.startPods(70)
	w.decide()
	w.advance(10)
	w.facts.Changes[db] = at(80)
	w.decide()
	w.facts.TemplateUser.Kind = v1alpha1.Deployment // Flagger replaces the Pods of its target.
	w.decide()
	const stale, ended = "WaitingForRollout/OwnPodsStale", "NoLongerRequired/TemplateOnly"
	w.expect(stale, ended, stale, ended)
}

func TestADeploymentWithoutPodsIsUnverifiedIfArgoRolloutsAreForbidden(t *testing.T) {
	w := newFixture(t)
	w.facts.TemplateUser.Forbidden = true
	for replicas, doubts := range map[int32]bool{0: true, 2: false} {
		w.facts.Rollout.Replicas = replicas
		review := assess.Of(nil, &w.facts, settings.TTL, w.now).Review()
		if review.Unverified.Any() != doubts || strings.Contains(review.Message(), "rollouts.argoproj.io") != doubts {
			t.Errorf("%d replicas: got %q", replicas, review.Message())
		}
	}
}
