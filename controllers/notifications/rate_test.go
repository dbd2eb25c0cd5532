package notifications

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/testing/counters"
)

// teamsFixture has a notification in the format Teams, with a burst of messages to send.
func teamsFixture(t *testing.T, messages int) *fixture {
	var requests []*v1alpha1.KickRequest
	for i := range messages {
		requests = append(requests, succeededRequest(fmt.Sprintf("w%02d", i), time.Duration(i)*time.Millisecond))
	}
	f := newFixture(t, requests...)
	edit(f, &v1alpha1.KickNotification{}, "ops", func(n *v1alpha1.KickNotification) { n.Spec.Format = v1alpha1.FormatTeams })
	return f
}

// addNotification adds a notification with the same URL and other headers. It returns a function that reconciles the notification.
func (f *fixture) addNotification(format v1alpha1.NotificationFormat) (reconcile func()) {
	secret := &corev1.Secret{}
	edit(f, secret, "hook", func(*corev1.Secret) {})
	secret.ObjectMeta = metav1.ObjectMeta{Namespace: "shop", Name: "other", UID: "other", Labels: secret.Labels}
	secret.Data[v1alpha1.NotificationHeadersKey] = []byte("Team: other")
	other := &v1alpha1.KickNotification{Namespace: "shop", Name: "other", Spec: f.stored().Spec}
	other.Spec.Format = format
	other.Spec.SecretRef.Name = secret.Name
	for _, object := range []client.Object{secret, other} {
		if err := f.client.Create(f.t.Context(), object); err != nil {
			f.t.Fatal(err)
		}
	}
	return func() {
		if _, err := f.reconciler.Reconcile(f.t.Context(), client.ObjectKeyFromObject(other)); err != nil {
			f.t.Fatal(err)
		}
	}
}

func TestTeamsGetsAtMost25PostsInAnyFiveMinutes(t *testing.T) {
	for name, setUp := range map[string]func(*fixture) (beforeEachReconcile func()){
		"in a burst": func(*fixture) func() { return func() {} },
		"with retries": func(f *fixture) func() {
			return func() { f.respondWith([]int{http.StatusAccepted, http.StatusBadGateway}[len(f.at)%2]) }
		},
		"with another notification": func(f *fixture) func() { return f.addNotification(v1alpha1.FormatTeams) },
		"with test messages":        func(f *fixture) func() { return func() { f.requestTest(fmt.Sprint(len(f.at))) } },
		"with changes of leader": func(f *fixture) func() {
			posts := 0
			return func() {
				if len(f.at) > posts {
					posts = len(f.at)
					f.now = f.at[posts-1]
					f.restart()
				}
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := teamsFixture(t, 27)
			meanwhile := setUp(f)
			for i := 0; i < 100 && len(f.at) < 26; i++ {
				meanwhile()
				f.mustReconcile()
			}
			if len(f.at) < 26 || f.at[25].Sub(f.at[0]) <= 5*time.Minute {
				t.Errorf("posts at %v", f.at)
			}
		})
	}
}

func TestAnotherFormatKeepsItsRateAtTheSameURL(t *testing.T) {
	f := teamsFixture(t, 3)
	reconcileOther := f.addNotification(v1alpha1.FormatJSON)
	f.mustReconcile()
	f.now = f.at[0]
	for range 3 {
		f.now = f.now.Add(time.Second)
		reconcileOther()
	}
	f.expectSent("w00", "w00", "w01", "w02")
}

func TestWaitingForTheRateOfTeamsIsNoFailure(t *testing.T) {
	f := teamsFixture(t, 3)
	f.mustReconcile()
	pending := func() float64 { return counters.Gauge(t, f.reconciler.Metrics.NotificationsPending) }
	if ready := f.ready(); ready.Status != metav1.ConditionTrue || pending() != 0 {
		t.Errorf("%v messages are pending: %+v", pending(), ready)
	}
	f.respondWith(http.StatusBadGateway)
	f.mustReconcile()
	if pending() != 2 {
		t.Errorf("%v messages are pending after a failure", pending())
	}
}

func TestAWorkloadThatRestartsOftenLosesNoMessageToTheRateOfTeams(t *testing.T) {
	f := teamsFixture(t, 1)
	const restarts = 10
	for i := range restarts {
		request := &v1alpha1.KickRequest{}
		edit(f, request, "deployment-w00", func(*v1alpha1.KickRequest) {})
		request.Status.CompletedAt = new(metav1.NewMicroTime(startTime.Add(time.Duration(i) * time.Minute)))
		if err := f.client.Status().Update(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		f.mustReconcile()
		f.now = f.at[0]
	}
	f.finish()
	if len(f.at) != restarts {
		t.Errorf("sent %v", f.attempts())
	}
}

func TestATestMessageGoesBeforeTheQueueOfAnotherNotification(t *testing.T) {
	f := teamsFixture(t, 3)
	reconcileOther := f.addNotification(v1alpha1.FormatTeams)
	f.requestTest("1")
	for range 2 {
		reconcileOther()
		f.mustReconcile()
	}
	if result := f.stored().Status.LastTest; result == nil || !result.Delivered {
		t.Errorf("attempts %v, result %+v", f.attempts(), result)
	}
}
