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

// edit changes an object of the story.
func edit[object client.Object](s *fixture, o object, name string, change func(object)) {
	s.t.Helper()
	if err := s.client.Get(s.t.Context(), types.NamespacedName{Namespace: "shop", Name: name}, o); err != nil {
		s.t.Fatal(err)
	}
	change(o)
	if err := s.client.Update(s.t.Context(), o); err != nil {
		s.t.Fatal(err)
	}
}

// pause returns the stored pause of the notification.
func (s *fixture) pause() *v1alpha1.NotificationPause {
	s.t.Helper()
	current := &v1alpha1.KickNotification{}
	if err := s.client.Get(s.t.Context(), notificationName, current); err != nil {
		s.t.Fatal(err)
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
	s := newFixture(t, requests...)
	for range 10 {
		s.mustReconcile()
	}
	s.restart()
	s.now = s.now.Add(time.Second)
	s.finish()
	s.expectSent(want...)
	for i := 1; i < len(s.at); i++ {
		if pause := s.at[i].Sub(s.at[i-1]); pause < time.Second {
			t.Fatalf("message %d came %s after the one before", i, pause)
		}
	}
	if ready := s.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}

func TestRetryAfterIsRespected(t *testing.T) {
	for name, meanwhile := range map[string]func(*fixture){
		"for the next message": func(*fixture) {},
		"for another notification": func(s *fixture) {
			other := &v1alpha1.KickNotification{
				ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "audit", CreationTimestamp: metav1.NewTime(startTime)},
				Spec: v1alpha1.KickNotificationSpec{
					Events: []v1alpha1.NotificationEvent{v1alpha1.NotifySucceeded}, SecretRef: v1alpha1.NotificationSecret{Name: "hook"},
				},
			}
			if err := s.client.Create(s.t.Context(), other); err != nil {
				s.t.Fatal(err)
			}
			if _, err := s.reconciler.Reconcile(s.t.Context(), client.ObjectKeyFromObject(other)); err != nil {
				s.t.Fatal(err)
			}
		},
		"for the next manager": (*fixture).restart,
		"after the notification is changed": func(s *fixture) {
			edit(s, &v1alpha1.KickNotification{}, "ops", func(n *v1alpha1.KickNotification) { n.Generation++ })
		},
		"after the Secret is annotated": func(s *fixture) {
			edit(s, &corev1.Secret{}, "hook", func(secret *corev1.Secret) { secret.Annotations = map[string]string{"seen": "1"} })
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute))
			s.respondWithRetryAfter(http.StatusTooManyRequests, "30")
			asked := s.now
			s.mustReconcile()
			if ready := s.ready(); ready.Reason != v1alpha1.ReasonDeliveryFailing || !strings.Contains(ready.Message, "retry after 30s") {
				t.Errorf("%+v", ready)
			}
			s.respondWith(http.StatusOK)
			s.now = asked.Add(29 * time.Second)
			meanwhile(s)
			s.mustReconcile()
			s.expectSent("a")
			s.finish()
			s.expectSent("a", "a", "b")
			if s.at[1].Before(asked.Add(30*time.Second)) || s.at[1].After(asked.Add(32*time.Second)) {
				t.Errorf("sent again after %s", s.at[1].Sub(asked))
			}
			if pause := s.pause(); pause != nil {
				t.Errorf("still on record: %+v", pause)
			}
		})
	}
}

func TestARetryAfterOfAWeekIsReported(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	s.respondWithRetryAfter(http.StatusServiceUnavailable, "604800")
	began := s.now
	s.mustReconcile()
	if ready := s.ready(); !strings.Contains(ready.Message, "asked KICK to retry after 7d, but KICK waits at most 60m") {
		t.Errorf("%+v", ready)
	}
	s.respondWith(http.StatusOK)
	s.finish()
	s.expectSent("a", "a")
	if waited := s.at[1].Sub(began); waited != time.Hour {
		t.Errorf("it waited %s", waited)
	}
}

func TestNothingIsSentToAReceiverThatIsGone(t *testing.T) {
	for name, fix := range map[string]func(*fixture){
		"until the notification is changed": func(s *fixture) {
			edit(s, &v1alpha1.KickNotification{}, "ops", func(n *v1alpha1.KickNotification) { n.Generation++ })
		},
		"until the Secret is changed": func(s *fixture) {
			edit(s, &corev1.Secret{}, "hook", func(secret *corev1.Secret) { secret.Data["headers"] = []byte("X-Channel: new") })
		},
		"until the notification is made anew": func(s *fixture) {
			n := &v1alpha1.KickNotification{}
			if err := s.client.Get(s.t.Context(), notificationName, n); err != nil {
				s.t.Fatal(err)
			}
			if err := s.client.Delete(s.t.Context(), n); err != nil {
				s.t.Fatal(err)
			}
			s.mustReconcile()
			n.ResourceVersion = ""
			n.Status = v1alpha1.KickNotificationStatus{}
			if err := s.client.Create(s.t.Context(), n); err != nil {
				s.t.Fatal(err)
			}
		},
	} {
		for _, restarted := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, restarted %t", name, restarted), func(t *testing.T) {
				s := newFixture(t, succeededRequest("a", time.Minute))
				s.respondWith(http.StatusGone)
				s.finish()
				said := s.ready()
				if said.Reason != v1alpha1.ReasonReceiverGone || !strings.Contains(said.Message, "status 410") {
					t.Errorf("%+v", said)
				}
				s.respondWith(http.StatusOK)
				if err := s.client.Create(t.Context(), succeededRequest("b", 2*time.Minute)); err != nil {
					t.Fatal(err)
				}
				if restarted {
					s.restart()
				}
				s.now = s.now.Add(time.Hour)
				s.finish()
				edit(s, &corev1.Secret{}, "hook", func(secret *corev1.Secret) { secret.Annotations = map[string]string{"seen": "1"} })
				s.finish()
				s.expectSent("a")
				if still := s.ready(); still != said {
					t.Errorf("%+v, before: %+v", still, said)
				}
				fix(s)
				s.finish()
				s.expectSent("a", "a", "b")
				if ready := s.ready(); ready.Status != metav1.ConditionTrue || s.pause() != nil {
					t.Errorf("%+v, %+v", ready, s.pause())
				}
			})
		}
	}
}

func TestAStoredPauseSurvivesAFailedRead(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	s.respondWith(http.StatusGone)
	s.finish()
	s.restart()
	reader := s.reconciler.Client
	s.reconciler.Client = interceptor.NewClient(s.client, interceptor.Funcs{Get: func(
		ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption,
	) error {
		if _, ok := object.(*corev1.Secret); ok {
			return errors.New("the server is currently unable to handle the request")
		}
		return c.Get(ctx, key, object, options...)
	}})
	if err := s.reconcile(); err == nil {
		t.Fatal("the Secret was read")
	}
	s.reconciler.Client = reader
	s.finish()
	s.expectSent("a")
}

// A firewall may refuse a word in a message, and a chat service a user that it mentions.
func TestARejectedMessageDoesNotBlockTheOthers(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute), succeededRequest("c", 3*time.Minute))
	s.rejectedRequest = "a"
	began := s.now
	for len(s.attempts()) < 5 {
		s.mustReconcile()
	}
	s.expectSent("a", "b", "c", "a", "a")
	if waited := s.at[2].Sub(began); waited > 3*time.Second {
		t.Errorf("the others waited %s", waited)
	}
	if ready := s.ready(); ready.Reason != v1alpha1.ReasonDeliveryFailing || !strings.Contains(ready.Message, "403") {
		t.Errorf("%+v", ready)
	}
	s.rejectedRequest = ""
	s.finish()
	s.expectSent("a", "b", "c", "a", "a", "a")
	if ready := s.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}

func TestAReceiverThatRejectsEverythingIsRetriedWithBackoff(t *testing.T) {
	var requests []*v1alpha1.KickRequest
	for i := range 20 {
		requests = append(requests, succeededRequest(fmt.Sprintf("w%02d", i), time.Duration(i)*time.Millisecond))
	}
	s := newFixture(t, requests...)
	s.respondWith(http.StatusNotFound)
	for end := s.now.Add(5 * time.Hour); s.now.Before(end); {
		s.mustReconcile()
	}
	if tried := len(s.attempts()); tried > 8+5*12+1 {
		t.Errorf("%d attempts in five hours", tried)
	}
	s.respondWith(http.StatusOK)
	tried := len(s.attempts())
	s.finish()
	if told := len(s.attempts()) - tried; told != 20 {
		t.Errorf("%d messages arrived, of 20", told)
	}
}

func TestAMessageThatStaysInvalidIsDropped(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	s.respondWith(http.StatusUnprocessableEntity)
	s.finish()
	s.expectSent("a", "a", "a", "a", "a")
	if ready := s.ready(); !strings.HasSuffix(ready.Message, "KICK dropped the message") {
		t.Errorf("%+v", ready)
	}
}

// The manager shuts down while the response is in flight. The next leader must not repeat the message.
func TestAMessageInFlightAtShutdownIsNotRepeated(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	ctx, end := context.WithCancel(t.Context())
	s.onReceive = end
	if _, err := s.reconciler.Reconcile(ctx, notificationName); err != nil {
		t.Fatal(err)
	}
	s.onReceive = nil
	s.restart()
	s.finish()
	s.expectSent("a")
}
