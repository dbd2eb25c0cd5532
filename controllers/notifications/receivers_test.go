package notifications

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// edit changes an object in the fixture's cluster.
func edit[object client.Object](f *fixture, o object, name string, change func(object)) {
	f.t.Helper()
	if err := f.client.Get(f.t.Context(), types.NamespacedName{Namespace: "shop", Name: name}, o); err != nil {
		f.t.Fatal(err)
	}
	change(o)
	if err := f.client.Update(f.t.Context(), o); err != nil {
		f.t.Fatal(err)
	}
}

// pause returns the stored pause of the notification.
func (f *fixture) pause() *v1alpha1.NotificationPause {
	f.t.Helper()
	current := &v1alpha1.KickNotification{}
	if err := f.client.Get(f.t.Context(), notificationName, current); err != nil {
		f.t.Fatal(err)
	}
	return current.Status.Pause
}

func TestABurstIsSentAtOneMessageASecond(t *testing.T) {
	var requests []*v1alpha1.KickRequest
	var want []string
	for i := range 80 {
		name := fmt.Sprintf("w%02d", i)
		requests = append(requests, succeededRequest(name, time.Duration(i)*time.Millisecond))
		want = append(want, name)
	}
	f := newFixture(t, requests...)
	for range 10 {
		f.mustReconcile()
	}
	f.restart()
	f.now = f.now.Add(time.Second)
	f.finish()
	f.expectSent(want...)
	for i := 1; i < len(f.at); i++ {
		if pause := f.at[i].Sub(f.at[i-1]); pause < time.Second {
			t.Fatalf("message %d came %s after the one before", i, pause)
		}
	}
	if ready := f.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}

func TestRetryAfterIsRespected(t *testing.T) {
	for name, meanwhile := range map[string]func(*fixture){
		"for the next message": func(*fixture) {},
		"for another notification": func(f *fixture) {
			other := &v1alpha1.KickNotification{
				Namespace: "shop", Name: "audit", CreationTimestamp: metav1.NewTime(startTime),
				Spec: v1alpha1.KickNotificationSpec{
					Events: []v1alpha1.NotificationEvent{v1alpha1.NotifySucceeded}, SecretRef: v1alpha1.NotificationSecret{Name: "hook"},
				},
			}
			if err := f.client.Create(f.t.Context(), other); err != nil {
				f.t.Fatal(err)
			}
			if _, err := f.reconciler.Reconcile(f.t.Context(), client.ObjectKeyFromObject(other)); err != nil {
				f.t.Fatal(err)
			}
		},
		"for the next manager": (*fixture).restart,
		"after the notification is changed": func(f *fixture) {
			edit(f, &v1alpha1.KickNotification{}, "ops", func(n *v1alpha1.KickNotification) { n.Generation++ })
		},
		"after the Secret is annotated": func(f *fixture) {
			edit(f, &corev1.Secret{}, "hook", func(secret *corev1.Secret) { secret.Annotations = map[string]string{"seen": "1"} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute))
			f.respondWithRetryAfter(http.StatusTooManyRequests, "30")
			pausedAt := f.now
			f.mustReconcile()
			if ready := f.ready(); ready.Reason != v1alpha1.ReasonDeliveryFailing || !strings.Contains(ready.Message, "retry after 30s") {
				t.Errorf("%+v", ready)
			}
			f.respondWith(http.StatusOK)
			f.now = pausedAt.Add(29 * time.Second)
			meanwhile(f)
			f.mustReconcile()
			f.expectSent("a")
			f.finish()
			f.expectSent("a", "a", "b")
			if f.at[1].Before(pausedAt.Add(30*time.Second)) || f.at[1].After(pausedAt.Add(32*time.Second)) {
				t.Errorf("sent again after %s", f.at[1].Sub(pausedAt))
			}
			if pause := f.pause(); pause != nil {
				t.Errorf("still on record: %+v", pause)
			}
		})
	}
}

func TestARetryAfterOfAWeekIsReported(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	f.respondWithRetryAfter(http.StatusServiceUnavailable, "604800")
	began := f.now
	f.mustReconcile()
	if ready := f.ready(); !strings.Contains(ready.Message, "asked KICK to retry after 7d, but KICK waits at most 60m") {
		t.Errorf("%+v", ready)
	}
	f.respondWith(http.StatusOK)
	f.finish()
	f.expectSent("a", "a")
	if waited := f.at[1].Sub(began); waited != time.Hour {
		t.Errorf("it waited %s", waited)
	}
}

func TestNothingIsSentToAReceiverThatIsGone(t *testing.T) {
	for name, fix := range map[string]func(*fixture){
		"until the notification is changed": func(f *fixture) {
			edit(f, &v1alpha1.KickNotification{}, "ops", func(n *v1alpha1.KickNotification) { n.Generation++ })
		},
		"until the Secret is changed": func(f *fixture) {
			edit(f, &corev1.Secret{}, "hook", func(secret *corev1.Secret) { secret.Data["headers"] = []byte("X-Channel: new") })
		},
		"until the notification is made anew": func(f *fixture) {
			n := &v1alpha1.KickNotification{}
			if err := f.client.Get(f.t.Context(), notificationName, n); err != nil {
				f.t.Fatal(err)
			}
			if err := f.client.Delete(f.t.Context(), n); err != nil {
				f.t.Fatal(err)
			}
			f.mustReconcile()
			n.ResourceVersion = ""
			n.Status = v1alpha1.KickNotificationStatus{}
			if err := f.client.Create(f.t.Context(), n); err != nil {
				f.t.Fatal(err)
			}
		},
	} {
		for _, restarted := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restarted %t", name, restarted), func(t *testing.T) {
				f := newFixture(t, succeededRequest("a", time.Minute))
				f.respondWith(http.StatusGone)
				f.finish()
				before := f.ready()
				if before.Reason != v1alpha1.ReasonReceiverGone || !strings.Contains(before.Message, "status 410") {
					t.Errorf("%+v", before)
				}
				f.respondWith(http.StatusOK)
				if err := f.client.Create(t.Context(), succeededRequest("b", 2*time.Minute)); err != nil {
					t.Fatal(err)
				}
				if restarted {
					f.restart()
				}
				f.now = f.now.Add(time.Hour)
				f.finish()
				edit(f, &corev1.Secret{}, "hook", func(secret *corev1.Secret) { secret.Annotations = map[string]string{"seen": "1"} })
				f.finish()
				f.expectSent("a")
				if still := f.ready(); still != before {
					t.Errorf("%+v, before: %+v", still, before)
				}
				fix(f)
				f.finish()
				f.expectSent("a", "a", "b")
				if ready := f.ready(); ready.Status != metav1.ConditionTrue || f.pause() != nil {
					t.Errorf("%+v, %+v", ready, f.pause())
				}
			})
		}
	}
}

func TestAStoredPauseSurvivesAFailedRead(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	f.respondWith(http.StatusGone)
	f.finish()
	f.restart()
	reader := f.reconciler.Client
	f.reconciler.Client = interceptor.NewClient(f.client, interceptor.Funcs{Get: func(
		ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption,
	) error {
		if _, ok := object.(*corev1.Secret); ok {
			return errors.New("the server is currently unable to handle the request")
		}
		return c.Get(ctx, key, object, options...)
	}})
	if err := f.reconcile(); err == nil {
		t.Fatal("the Secret was read")
	}
	f.reconciler.Client = reader
	f.finish()
	f.expectSent("a")
}

// A firewall may refuse a word in a message, and a chat service a user that it mentions.
func TestARejectedMessageDoesNotBlockTheOthers(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute), succeededRequest("c", 3*time.Minute))
	f.rejectedRequest = "a"
	began := f.now
	for len(f.attempts()) < 5 {
		f.mustReconcile()
	}
	f.expectSent("a", "b", "c", "a", "a")
	if waited := f.at[2].Sub(began); waited > 3*time.Second {
		t.Errorf("the others waited %s", waited)
	}
	if ready := f.ready(); ready.Reason != v1alpha1.ReasonDeliveryFailing || !strings.Contains(ready.Message, "403") {
		t.Errorf("%+v", ready)
	}
	f.rejectedRequest = ""
	f.finish()
	f.expectSent("a", "b", "c", "a", "a", "a")
	if ready := f.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}

func TestAReceiverThatRejectsEverythingIsRetriedWithBackoff(t *testing.T) {
	var requests []*v1alpha1.KickRequest
	for i := range 20 {
		requests = append(requests, succeededRequest(fmt.Sprintf("w%02d", i), time.Duration(i)*time.Millisecond))
	}
	f := newFixture(t, requests...)
	f.respondWith(http.StatusNotFound)
	for end := f.now.Add(5 * time.Hour); f.now.Before(end); {
		f.mustReconcile()
	}
	if tried := len(f.attempts()); tried > 8+5*12+1 {
		t.Errorf("%d attempts in five hours", tried)
	}
	f.respondWith(http.StatusOK)
	tried := len(f.attempts())
	f.finish()
	if sent := len(f.attempts()) - tried; sent != 20 {
		t.Errorf("%d messages arrived, of 20", sent)
	}
}

func TestAMessageThatStaysInvalidIsDropped(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	f.respondWith(http.StatusUnprocessableEntity)
	f.finish()
	f.expectSent("a", "a", "a", "a", "a")
	if ready := f.ready(); !strings.HasSuffix(ready.Message, "KICK dropped the message") {
		t.Errorf("%+v", ready)
	}
}

// The manager shuts down while the response is in flight. The next leader must not repeat the message.
func TestAMessageInFlightAtShutdownIsNotRepeated(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	ctx, end := context.WithCancel(t.Context())
	f.onReceive = end
	if _, err := f.reconciler.Reconcile(ctx, notificationName); err != nil {
		t.Fatal(err)
	}
	f.onReceive = nil
	f.restart()
	f.finish()
	f.expectSent("a")
}
