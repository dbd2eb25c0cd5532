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
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	f.decide("web")
	f.rollOut("web")
	f.advance(10 * time.Second)
	f.decide("web")
	f.decide("web")
	if diff := cmp.Diff(map[string]int{toListWorkloads: 3, toListPods: 2, toRecord: 3, toStamp: 1}, f.calls); diff != "" {
		t.Errorf("calls (-want +got):\n%s", diff)
	}
}

// Thousands of requests may wait for days, and each is reconciled every minute because the clock may have been set.
func TestAWaitingRequestIsReconciledWithoutListingItsPodsAgain(t *testing.T) {
	f := newFixture(t, 0, "web")
	all := get(f, "all", &v1alpha1.KickPolicy{})
	suspend := func(suspended bool) {
		t.Helper()
		all.Spec.Suspend = suspended
		f.must(f.client.Update(t.Context(), all))
	}
	expect := func(when, reason string, want int) {
		t.Helper()
		got := f.decide("web")
		if lists := f.calls[toListPods]; got != reason || lists != want {
			t.Errorf("%s: %s after %d lists of Pods, want %s after %d", when, got, lists, reason, want)
		}
	}
	suspend(true)
	f.change()
	for range 60 {
		f.advance(time.Minute)
		expect("nothing has happened", v1alpha1.ReasonPolicySuspended, 1)
	}
	f.change()
	f.advance(time.Minute)
	expect("the source has changed once more", v1alpha1.ReasonPolicySuspended, 2)
	changed := f.deployment("web")
	changed.Status.UnavailableReplicas = 1
	f.must(f.client.Status().Update(t.Context(), changed))
	expect("the workload has changed", v1alpha1.ReasonPolicySuspended, 3)
	f.advance(time.Hour)
	suspend(false)
	expect("nothing blocks it any more", v1alpha1.ReasonRollingOut, 4)
}

// A Secret is hardly ever read at its current version while somebody keeps a heartbeat in it.
func TestARestartWaitsForOneReadOfASourceThatIsWrittenAllTheTime(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)
	f.write("elector", heartbeat)
	for range 2 {
		if reason := f.decide("web"); len(f.stamped("web")) > 0 {
			t.Fatalf("it does not wait for a source that is about to be read (%s)", reason)
		}
	}
	f.change()
	f.advance(6 * time.Second) // The quiet period.
	f.write("elector", heartbeat)
	if reason := f.decide("web"); len(f.stamped("web")) == 0 {
		t.Errorf("it still waits (%s)", reason)
	}
}

// A change waits for its window, and somebody runs kubectl delete --cascade=orphan and recreates the workload. The new workload adopts the
// Pods, which still run with the old content.
func TestAChangeIsNotLostWhenARecreatedWorkloadAdoptsItsPods(t *testing.T) {
	f := newFixture(t, 0, "web")
	f.change()
	f.advance(time.Minute)

	d := f.deployment("web")
	f.must(f.client.Delete(t.Context(), d))
	d.UID = "recreated"
	d.ResourceVersion = ""
	d.CreationTimestamp = metav1.NewTime(f.clock.Now())
	f.must(f.client.Create(t.Context(), d))
	set := get(f, "web-1", &appsv1.ReplicaSet{})
	owned := client.MergeFrom(set.DeepCopy())
	set.OwnerReferences[0].UID = "recreated"
	f.must(f.client.Patch(t.Context(), set, owned))

	for range 2 { // The first reconcile creates the request, the second decides.
		f.must(f.try("web"))
	}
	if len(f.stamped("web")) == 0 {
		t.Error("the Pods run on with the old content, and nobody restarts them")
	}
}

// A Secret was deleted before KICK was installed, and a restart waits for it. Somebody recreates it without the key that new Pods need. The
// consumer is reconciled at once, at the same time as the first read of the Secret.
func TestARestartWaitsForTheFirstReadOfASource(t *testing.T) {
	f := newFixture(t, 0, "web")
	d := f.deployment("web")
	d.Spec.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "PASSWORD", ValueFrom: &corev1.EnvVarSource{
		SecretKeyRef: &corev1.SecretKeySelector{Name: "login", Key: "password"},
	}}}
	f.must(f.client.Update(t.Context(), d))
	f.change()
	f.advance(time.Minute)
	if reason := f.decide("web"); reason != v1alpha1.ReasonMissingSource {
		t.Fatalf("the restart waits for %s", reason)
	}
	incomplete := &corev1.Secret{
		Namespace: "shop", Name: "login", CreationTimestamp: metav1.NewTime(f.clock.Now()),
		Data: map[string][]byte{"pasword": []byte("1")},
	}
	f.must(f.client.Create(t.Context(), incomplete))
	if reason := f.decide("web"); len(f.stamped("web")) > 0 {
		t.Errorf("the workload is restarted (%s), and its new Pods do not start", reason)
	}
}

func TestAWorkloadThatIsOrphaningItsPodsIsNotCalledFresh(t *testing.T) {
	f := newFixture(t, 0, "web")
	all := get(f, "all", &v1alpha1.KickPolicy{})
	web := f.deployment("web")
	pod := get(f, "web-1-x", &corev1.Pod{})
	all.Spec.Suspend = true
	web.Finalizers = []string{metav1.FinalizerOrphanDependents}
	pod.OwnerReferences = nil
	f.must(f.client.Update(t.Context(), all))
	f.change()
	f.decide("web")
	f.must(f.client.Update(t.Context(), web), f.client.Delete(t.Context(), web), f.client.Update(t.Context(), pod))
	if got := f.decide("web"); got != v1alpha1.ReasonPolicySuspended {
		t.Errorf("the request says %s while the old Pod runs", got)
	}
}
