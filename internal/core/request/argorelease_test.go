package request_test

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// pausedRelease makes the workload a Rollout of old Pods, with a paused release that began in a second.
func (w *fixture) pausedRelease(began float64) *argo.Rollout {
	e := w.asArgoRollout("", 1, 1, 1, 1)
	e.Rollout.Status = argo.Status{CurrentPodHash: "next", PauseConditions: []struct{}{{}}}
	e.Rollout.ReplicaSets = append(e.Rollout.ReplicaSets, appsv1.ReplicaSet{
		ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{argo.HashLabel: "next"}, CreationTimestamp: metav1.NewTime(at(began))},
		Spec:       appsv1.ReplicaSetSpec{Replicas: new(int32)},
	})
	return e.Rollout
}

func TestTheChangeOfAFailedReleaseStallsAlsoAfterARevert(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"a new change":     func(w *fixture) { w.facts.Changes[db] = w.now },
		"a manual restart": func(w *fixture) { w.facts.Manual = manualAt(w.now.Sub(noon).Seconds()) },
	} {
		t.Run(name, func(t *testing.T) {
			w := newFixture(t)
			r := w.pausedRelease(60)
			w.decide()
			r.Status.Abort = true
			w.decide()
			w.advance(600)
			w.asArgoRollout("", 1, 1, 1, 1) // Nothing in the cluster shows the release any more.
			if w.decide(); !meta.IsStatusConditionTrue(w.status.Conditions, v1alpha1.ConditionStalled) {
				t.Error("the request is not Stalled")
			}
			end(w)
			w.decide()
			w.expect("WaitingForGate/ReleaseInProgress", "WaitingForGate/ReleaseFailed", "WaitingForGate/ReleaseFailed", "Executing/Stamping")
		})
	}
}

func manualAt(seconds float64) *v1alpha1.ManualRestart {
	return &v1alpha1.ManualRestart{RequestedBy: "dev", RequestedAt: metav1.NewMicroTime(at(seconds))}
}

func TestTheNewestChangeDecidesWhetherARestartWaitsForARelease(t *testing.T) {
	other := sourceref.Source{Kind: v1alpha1.Secret, Name: "other"}
	for name, c := range map[string]struct {
		also func(*fixture)
		want string
	}{
		"an earlier change":         {func(w *fixture) { w.facts.Changes[other] = at(60) }, v1alpha1.ReasonReleaseInProgress},
		"an earlier manual restart": {func(w *fixture) { w.facts.Manual = manualAt(60) }, v1alpha1.ReasonReleaseInProgress},
		"a later change":            {func(w *fixture) { w.facts.Changes[other] = at(900) }, v1alpha1.ReasonStamping},
		"a manual restart at once":  {func(w *fixture) { w.facts.Manual = manualAt(600.5) }, v1alpha1.ReasonStamping},
	} {
		w := newFixture(t)
		w.references = append(w.references, sourceref.Reference{Source: other})
		w.now = at(901)
		w.facts.Changes[db] = at(600)
		w.pausedRelease(600)
		c.also(w)
		if w.decide(); w.reason() != c.want {
			t.Errorf("%s: got %s, want %s", name, w.reason(), c.want)
		}
	}
}

func TestAnEarlyChangeBelongsToAReleaseOnlyIfItHasWaitedForTheDeploy(t *testing.T) {
	for want, reasons := range map[string][]string{
		v1alpha1.ReasonReleaseInProgress: {v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonRolloutInProgress},
		v1alpha1.ReasonStamping:          {v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonOutsideSchedule},
	} {
		w := newFixture(t)
		w.now = at(610)
		w.status.Waited = &v1alpha1.Wait{Since: metav1.NewMicroTime(at(61)), Reasons: slices.Clone(reasons)}
		w.pausedRelease(600)
		if w.decide(); w.reason() != want {
			t.Errorf("after %v: got %s, want %s", reasons, w.reason(), want)
		}
	}
}
