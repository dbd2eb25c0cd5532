package controllers

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestARestartListsPodsOnceBeforeAndOnceAfter(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	s.decide("web")
	s.rollOut("web")
	s.advance(10 * time.Second)
	s.decide("web")
	s.decide("web")
	if diff := cmp.Diff(map[string]int{toListPods: 2, toRecord: 3, toStamp: 1}, s.calls); diff != "" {
		t.Errorf("calls (-want +got):\n%s", diff)
	}
}

// Thousands of requests may wait for days, and each is looked at every minute because the clock may have been set.
func TestAWaitingRequestIsReconciledWithoutListingItsPodsAgain(t *testing.T) {
	s := newFixture(t, 0, "web")
	all := get(s, "all", &v1alpha1.KickPolicy{})
	suspend := func(suspended bool) {
		t.Helper()
		all.Spec.Suspend = suspended
		s.must(s.client.Update(t.Context(), all))
	}
	expect := func(when, reason string, want int) {
		t.Helper()
		got := s.decide("web")
		if lists := s.calls[toListPods]; got != reason || lists != want {
			t.Errorf("%s: %s after %d lists of Pods, want %s after %d", when, got, lists, reason, want)
		}
	}
	suspend(true)
	s.change()
	for range 60 {
		s.advance(time.Minute)
		expect("nothing has happened", v1alpha1.ReasonPolicySuspended, 1)
	}
	s.change()
	s.advance(time.Minute)
	expect("the source has changed once more", v1alpha1.ReasonPolicySuspended, 2)
	moved := s.deployment("web")
	moved.Status.UnavailableReplicas = 1
	s.must(s.client.Status().Update(t.Context(), moved))
	expect("the workload has moved", v1alpha1.ReasonPolicySuspended, 3)
	s.advance(time.Hour)
	suspend(false)
	expect("nothing blocks it any more", v1alpha1.ReasonRollingOut, 4)
}

// A Secret is hardly ever read at its present version while somebody keeps a heartbeat in it.
func TestARestartWaitsForOneReadOfASourceThatIsWrittenAllTheTime(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)
	s.write("elector", heartbeat)
	for range 2 {
		if reason := s.decide("web"); len(s.stamped("web")) > 0 {
			t.Fatalf("it does not wait for a source that is about to be read (%s)", reason)
		}
	}
	s.change()
	s.advance(6 * time.Second) // The quiet period.
	s.write("elector", heartbeat)
	if reason := s.decide("web"); len(s.stamped("web")) == 0 {
		t.Errorf("it waits on (%s)", reason)
	}
}

// A change waits for its window, and somebody runs kubectl delete --cascade=orphan and makes the workload anew. The new one takes over
// the Pods, which still run on the old content.
func TestAChangeIsNotLostWhenARecreatedWorkloadAdoptsItsPods(t *testing.T) {
	s := newFixture(t, 0, "web")
	s.change()
	s.advance(time.Minute)

	d := s.deployment("web")
	s.must(s.client.Delete(t.Context(), d))
	d.UID = "anew"
	d.ResourceVersion = ""
	d.CreationTimestamp = metav1.NewTime(s.clock.Now())
	s.must(s.client.Create(t.Context(), d))
	set := get(s, "web-1", &appsv1.ReplicaSet{})
	owned := client.MergeFrom(set.DeepCopy())
	set.OwnerReferences[0].UID = "anew"
	s.must(s.client.Patch(t.Context(), set, owned))

	for range 2 { // The first look makes the request, the second decides.
		s.must(s.try("web"))
	}
	if len(s.stamped("web")) == 0 {
		t.Error("the Pods run on with the old content, and nobody restarts them")
	}
}

// A Secret was deleted before KICK came, and a restart waits for it. Somebody makes it anew, without the key that new Pods need. The
// consumer gets a pass at once, and the Secret is read for the first time at the same time.
func TestARestartWaitsForTheFirstReadOfASource(t *testing.T) {
	s := newFixture(t, 0, "web")
	d := s.deployment("web")
	d.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "PASSWORD", ValueFrom: &corev1.EnvVarSource{
		SecretKeyRef: &corev1.SecretKeySelector{LocalObjectReference: corev1.LocalObjectReference{Name: "login"}, Key: "password"},
	}}}
	s.must(s.client.Update(t.Context(), d))
	s.change()
	s.advance(time.Minute)
	if reason := s.decide("web"); reason != v1alpha1.ReasonMissingSource {
		t.Fatalf("the restart waits for %s", reason)
	}
	incomplete := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "login", CreationTimestamp: metav1.NewTime(s.clock.Now())},
		Data:       map[string][]byte{"pasword": []byte("1")},
	}
	s.must(s.client.Create(t.Context(), incomplete))
	if reason := s.decide("web"); len(s.stamped("web")) > 0 {
		t.Errorf("the workload is restarted (%s), and its new Pods do not start", reason)
	}
}

func TestAWorkloadThatIsOrphaningItsPodsIsNotCalledFresh(t *testing.T) {
	s := newFixture(t, 0, "web")
	all := get(s, "all", &v1alpha1.KickPolicy{})
	web := s.deployment("web")
	pod := get(s, "web-1-x", &corev1.Pod{})
	all.Spec.Suspend = true
	web.Finalizers = []string{metav1.FinalizerOrphanDependents}
	pod.OwnerReferences = nil
	s.must(s.client.Update(t.Context(), all))
	s.change()
	s.decide("web")
	s.must(s.client.Update(t.Context(), web), s.client.Delete(t.Context(), web), s.client.Update(t.Context(), pod))
	if got := s.decide("web"); got != v1alpha1.ReasonPolicySuspended {
		t.Errorf("the request says %s while the old Pod runs", got)
	}
}
