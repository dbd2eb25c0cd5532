package request_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// pausedRelease makes the workload an Argo Rollout with old Pods, and a paused release that started at the given second.
func (f *fixture) pausedRelease(startedAt float64) *argo.Rollout {
	e := f.asArgoRollout("", 1, 1, 1, 1)
	e.Rollout.Status = argo.Status{CurrentPodHash: "next", PauseConditions: []struct{}{{}}}
	e.Rollout.ReplicaSets = append(e.Rollout.ReplicaSets, appsv1.ReplicaSet{
		Labels: map[string]string{argo.HashLabel: "next"}, CreationTimestamp: metav1.NewTime(at(startedAt)),
		Spec: appsv1.ReplicaSetSpec{Replicas: new(int32)},
	})
	return e.Rollout
}

func TestTheChangeOfAFailedReleaseStallsAlsoAfterARevert(t *testing.T) {
	for name, end := range map[string]func(*fixture){
		"a new change":     func(f *fixture) { f.facts.Changes[db] = f.now },
		"a manual restart": func(f *fixture) { f.facts.Manual = manualAt(f.now.Sub(noon).Seconds()) },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			r := f.pausedRelease(60)
			f.decide()
			r.Status.Abort = true
			f.decide()
			f.advance(600)
			f.asArgoRollout("", 1, 1, 1, 1) // Nothing in the cluster shows the release any more.
			if f.decide(); !meta.IsStatusConditionTrue(f.status.Conditions, v1alpha1.ConditionStalled) {
				t.Error("the request is not Stalled")
			}
			end(f)
			f.decide()
			f.expect("WaitingForGate/ReleaseInProgress", "WaitingForGate/ReleaseFailed", "WaitingForGate/ReleaseFailed", "Executing/Stamping")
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
		"an earlier change":         {func(f *fixture) { f.facts.Changes[other] = at(60) }, v1alpha1.ReasonReleaseInProgress},
		"an earlier manual restart": {func(f *fixture) { f.facts.Manual = manualAt(60) }, v1alpha1.ReasonReleaseInProgress},
		"a later change":            {func(f *fixture) { f.facts.Changes[other] = at(900) }, v1alpha1.ReasonStamping},
		"a later change that no Pod lacks": {
			func(f *fixture) { f.facts.Changes[sourceref.Source{Kind: v1alpha1.Secret, Name: "unused"}] = at(900) }, v1alpha1.ReasonReleaseInProgress,
		},
		"a manual restart at once": {func(f *fixture) { f.facts.Manual = manualAt(600.5) }, v1alpha1.ReasonStamping},
	} {
		f := newFixture(t)
		f.references = append(f.references, sourceref.Reference{Source: other})
		f.now = at(901)
		f.facts.Changes[db] = at(600)
		f.pausedRelease(600)
		c.also(f)
		if f.decide(); f.reason() != c.want {
			t.Errorf("%s: got %s, want %s", name, f.reason(), c.want)
		}
	}
}

func TestAnEarlyChangeBelongsToAReleaseOnlyIfItHasWaitedForTheDeploy(t *testing.T) {
	for want, reasons := range map[string][]string{
		v1alpha1.ReasonReleaseInProgress: {v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonRolloutInProgress},
		v1alpha1.ReasonStamping:          {v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonOutsideSchedule},
	} {
		f := newFixture(t)
		f.now = at(610)
		f.status.Waited = &v1alpha1.Wait{Since: metav1.NewMicroTime(at(61)), Reasons: slices.Clone(reasons)}
		f.pausedRelease(600)
		if f.decide(); f.reason() != want {
			t.Errorf("after %v: got %s, want %s", reasons, f.reason(), want)
		}
	}
}

// Argo Rollouts replaces no Pod that is down, so the promotion would never come.
func TestAReleaseWithAStalePodThatIsDownStalls(t *testing.T) {
	for hash, want := range map[string]string{"next": v1alpha1.ReasonReleaseFailed, "stable": v1alpha1.ReasonReleaseInProgress} {
		f := newFixture(t)
		f.now = at(700)
		f.facts.Changes[db] = at(600.5)
		f.pausedRelease(600)
		f.pods[0].Name = "web-a"
		f.pods[0].NotReady = true
		f.pods[0].Failing = true
		f.facts.Eviction.Pods[0].Name = "web-a"
		f.facts.Eviction.Pods[0].Labels = map[string]string{argo.HashLabel: hash}
		f.decide()
		if named := strings.Contains(f.message(), "Pod web-a"); f.reason() != want || named != (hash == "next") {
			t.Errorf("a Pod of the revision %s is down: %s: %s", hash, f.reason(), f.message())
		}
	}
}

func TestTheLikelyTimeOfAChangeDecidesWhetherItBelongsToARelease(t *testing.T) {
	for want, likely := range map[string]freshness.Changes{"WaitingForGate/ReleaseInProgress": {db: at(60)}, "Executing/Stamping": nil} {
		f := newFixture(t)
		f.pausedRelease(60)
		f.advance(600)
		f.facts.Changes[db] = f.now
		f.facts.LikelyTimes = likely
		f.decide()
		f.expect(want)
	}
}
