package notifications

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/report"
	"github.com/kick-dev/kick/internal/testing/counters"
)

func TestAMessageNamesTheCluster(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	s.reconciler.Options.Cluster = "prod-eu"
	s.finish()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !strings.Contains(string(s.lastBody), `"cluster":"prod-eu"`) {
		t.Errorf("the receiver got %s", s.lastBody)
	}
}

func TestCompletionsAreSentInOrderAndOnce(t *testing.T) {
	s := newFixture(t, succeededRequest("c", 3*time.Minute), succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute), succeededRequest("before", -time.Second))
	s.mustReconcile()
	s.restart()
	s.finish()
	s.restart()
	s.finish()
	s.expectSent("a", "b", "c")
}

func TestAFailureIsRetriedWithBackoffAndKeepsTheOrder(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute))
	s.respondWith(http.StatusInternalServerError)
	began := s.now
	s.mustReconcile()
	s.mustReconcile()
	s.mustReconcile()
	s.expectSent("a", "a", "a")
	if waited := s.now.Sub(began); waited != 7*time.Second {
		t.Errorf("it waited %s, want 1 s, 2 s, 4 s", waited)
	}
	if ready := s.ready(); ready.Reason != v1alpha1.ReasonDeliveryFailing {
		t.Errorf("%+v", ready)
	}
	s.now = s.now.Add(-time.Second) // Woken by something else before the pause is over.
	s.mustReconcile()
	s.expectSent("a", "a", "a")
	s.respondWith(http.StatusOK)
	s.finish()
	s.expectSent("a", "a", "a", "a", "b")
	if ready := s.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}

func TestUnsentMessagesSurviveAStatusChangeAndAManagerRestart(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute))
	s.respondWith(http.StatusBadGateway)
	s.mustReconcile()
	for _, name := range []string{"a", "b"} {
		request := succeededRequest(name, 0)
		if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(request), request); err != nil {
			t.Fatal(err)
		}
		request.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhasePending}
		if err := s.client.Status().Update(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	s.respondWith(http.StatusOK)
	s.restart()
	s.finish()
	s.expectSent("a", "a", "b")
}

func TestACompletionIsSentEvenIfTheRequestHasReopened(t *testing.T) {
	request := succeededRequest("a", time.Minute)
	end := *notify.CompletionEvent(request)
	request.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhasePending}
	s := newFixture(t, request)
	s.reconciler.states.of(notificationName).addCompletion(request.UID, end)
	s.mustReconcile()
	s.mustReconcile()
	s.expectSent("a")
}

// When many requests end together, the watch may report an end after its message was sent.
func TestALateWatchEventDoesNotRepeatAMessage(t *testing.T) {
	request := succeededRequest("a", time.Minute)
	s := newFixture(t, request)
	s.mustReconcile()
	s.reconciler.states.of(notificationName).addCompletion(request.UID, *notify.CompletionEvent(request))
	s.mustReconcile()
	if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(request), request); err != nil {
		t.Fatal(err)
	}
	request.Status.CompletedAt = new(metav1.NewMicroTime(startTime.Add(2 * time.Minute)))
	if err := s.client.Status().Update(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	s.mustReconcile()
	s.mustReconcile()
	s.expectSent("a", "a")
}

// A request keeps four messages. A workload may restart more often than that while the receiver is down.
func TestMessagesOverTheLimitOfARequestAreDropped(t *testing.T) {
	request := succeededRequest("a", 6*time.Minute)
	s := newFixture(t, request)
	registry := prometheus.NewRegistry()
	registered := report.NewMetrics(registry)
	s.reconciler.Metrics = registered
	for minute := range 5 {
		s.reconciler.states.of(notificationName).addCompletion(request.UID, *notify.CompletionEvent(succeededRequest("a", time.Duration(minute+1)*time.Minute)))
	}
	s.respondWith(http.StatusBadGateway)
	s.mustReconcile()
	s.respondWith(http.StatusOK)
	s.finish()
	s.expectSent("a", "a", "a", "a", "a")
	got := counters.ByOutcome(t, registry, "kick_notifications_total")
	if got[report.MessageDelivered] != 4 || got[report.MessageDropped] != 2 {
		t.Errorf("of 6 messages: %v", got)
	}
}

func TestExpiredMessagesAreDropped(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 20*time.Hour))
	s.now = startTime.Add(notify.MaxAge + time.Hour)
	s.mustReconcile()
	s.expectSent("b")
}

// A user may create a notification because restarts have been waiting for days.
func TestAnOngoingWaitDoesNotExpire(t *testing.T) {
	waits := succeededRequest("a", 0)
	waits.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{{
		Type: v1alpha1.ConditionRestarted, Status: metav1.ConditionUnknown, Reason: v1alpha1.ReasonOutsideSchedule,
		LastTransitionTime: metav1.NewTime(startTime.Add(-3 * 24 * time.Hour)),
	}}}
	s := newFixture(t, waits)
	notification := &v1alpha1.KickNotification{}
	if err := s.client.Get(t.Context(), notificationName, notification); err != nil {
		t.Fatal(err)
	}
	notification.Spec.Events = []v1alpha1.NotificationEvent{v1alpha1.NotifyWaitingTooLong}
	if err := s.client.Update(t.Context(), notification); err != nil {
		t.Fatal(err)
	}
	s.mustReconcile()
	s.mustReconcile()
	s.expectSent("a")
}

// Each wait causes one message, even if the user edits the threshold.
func TestAnotherThresholdRepeatsNoMessage(t *testing.T) {
	for name, c := range map[string]struct {
		answer int
		want   []string
	}{
		"a sent message":    {http.StatusOK, []string{"a", "b"}},
		"an unsent message": {http.StatusBadGateway, []string{"a", "a", "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			var requests []*v1alpha1.KickRequest
			for i, name := range []string{"a", "b"} {
				waits := succeededRequest(name, 0)
				waits.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{{
					Type: v1alpha1.ConditionRestarted, Status: metav1.ConditionUnknown, Reason: v1alpha1.ReasonOutsideSchedule,
					LastTransitionTime: metav1.NewTime(startTime.Add(time.Duration(i) * time.Minute)),
				}}}
				requests = append(requests, waits)
			}
			s := newFixture(t, requests...)
			s.now = startTime.Add(2 * time.Hour)
			s.respondWith(c.answer)
			for _, threshold := range []time.Duration{time.Hour, 30 * time.Minute, 90 * time.Minute} {
				notification := &v1alpha1.KickNotification{}
				if err := s.client.Get(t.Context(), notificationName, notification); err != nil {
					t.Fatal(err)
				}
				notification.Generation++
				notification.Spec.Events = []v1alpha1.NotificationEvent{v1alpha1.NotifyWaitingTooLong}
				notification.Spec.WaitingThreshold = &v1alpha1.Duration{Duration: threshold}
				if err := s.client.Update(t.Context(), notification); err != nil {
					t.Fatal(err)
				}
				s.mustReconcile()
				s.respondWith(http.StatusOK)
			}
			s.expectSent(c.want...)
		})
	}
}

// While a receiver that fails is given a pause, a request waits too long, and ends before the next attempt.
func TestAWaitThatBecomesTooLongDuringAPauseIsReported(t *testing.T) {
	waits := succeededRequest("b", 0)
	waits.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{{
		Type: v1alpha1.ConditionRestarted, Status: metav1.ConditionUnknown, Reason: v1alpha1.ReasonOutsideSchedule,
		LastTransitionTime: metav1.NewTime(startTime.Add(9 * time.Minute)),
	}}}
	s := newFixture(t, succeededRequest("a", time.Minute), waits)
	notification := &v1alpha1.KickNotification{}
	if err := s.client.Get(t.Context(), notificationName, notification); err != nil {
		t.Fatal(err)
	}
	notification.Spec.Events = append(notification.Spec.Events, v1alpha1.NotifyWaitingTooLong)
	if err := s.client.Update(t.Context(), notification); err != nil {
		t.Fatal(err)
	}
	s.respondWith(http.StatusBadGateway)
	end := startTime.Add(71 * time.Minute)
	for s.now.Before(end) {
		s.mustReconcile()
	}
	failed := s.attempts()
	if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(waits), waits); err != nil {
		t.Fatal(err)
	}
	waits.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}
	if err := s.client.Status().Update(t.Context(), waits); err != nil {
		t.Fatal(err)
	}
	s.respondWith(http.StatusOK)
	s.now = end.Add(10 * time.Minute)
	s.finish()
	if told := s.attempts()[len(failed):]; len(told) != 2 || !strings.HasPrefix(told[1], "b-WaitingTooLong-") {
		t.Errorf("told %v", told)
	}
}

// A message may repeat what another webhook said about the stamp, in whatever characters.
func TestAMessageIsStoredWithAnyCharacters(t *testing.T) {
	request := succeededRequest("a", time.Minute)
	request.Status.Phase = v1alpha1.PhaseFailed
	request.Status.Conditions = []metav1.Condition{{
		Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonRolloutFailed, Message: "no rollouts today \U0001FAE9\x7f",
	}}
	s := newFixture(t, request, succeededRequest("b", 2*time.Minute))
	s.respondWith(http.StatusBadGateway)
	if err := s.reconcile(); err != nil {
		t.Error(err)
	}
	s.respondWith(http.StatusOK)
	s.finish()
	s.expectSent("a", "a", "b")
}

func TestAFailedWriteOfTheRecordRepeatsNoMessage(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	s.patchErr = errors.New("the API server is away")
	for range 3 {
		if err := s.reconcile(); err == nil {
			t.Error("no error")
		}
	}
	s.expectSent("a")
	s.patchErr = nil
	s.mustReconcile()
	s.restart()
	s.mustReconcile()
	s.expectSent("a")
}

func TestAChangedSecretIsTriedAtOnce(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	s.respondWith(http.StatusUnauthorized)
	for range 8 {
		s.mustReconcile()
	}
	count := len(s.attempts())
	s.now = s.now.Add(-time.Minute)
	s.mustReconcile()
	if len(s.attempts()) != count {
		t.Fatal("it did not wait")
	}
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "hook"}}
	if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(secret), secret); err != nil {
		t.Fatal(err)
	}
	secret.Data["headers"] = []byte("Authorization: Bearer right")
	if err := s.client.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	s.respondWith(http.StatusOK)
	s.mustReconcile()
	if len(s.attempts()) != count+1 {
		t.Error("it waited on")
	}
}

func TestASecretThatIsPermittedByNameNeedsNoLabel(t *testing.T) {
	s := newFixture(t, succeededRequest("a", time.Minute))
	secret := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "hook"}}
	if err := s.client.Get(t.Context(), client.ObjectKeyFromObject(secret), secret); err != nil {
		t.Fatal(err)
	}
	secret.Labels = nil
	if err := s.client.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	s.mustReconcile()
	s.expectSent()
	if ready := s.ready(); ready.Reason != v1alpha1.ReasonSecretNotPermitted {
		t.Errorf("%+v", ready)
	}
	s.reconciler.Options.Secrets = map[types.NamespacedName]bool{{Namespace: "shop", Name: "hook"}: true}
	s.mustReconcile()
	s.expectSent("a")
}

// The fault of a Secret clears once it is fixed, even if the first read after that fails.
func TestAFixedSecretIsReadAgainAfterAFailedRead(t *testing.T) {
	s := newFixture(t)
	secret := &corev1.Secret{}
	if err := s.client.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "hook"}, secret); err != nil {
		t.Fatal(err)
	}
	good := secret.Data["url"]
	write := func(url []byte) {
		t.Helper()
		secret.Data["url"] = url
		if err := s.client.Update(t.Context(), secret); err != nil {
			t.Fatal(err)
		}
	}
	write([]byte("nonsense"))
	s.mustReconcile()
	if ready := s.ready(); ready.Reason != v1alpha1.ReasonSecretInvalid {
		t.Fatalf("%+v", ready)
	}
	write(good)
	away := true
	s.reconciler.Client = interceptor.NewClient(s.client, interceptor.Funcs{Get: func(
		ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption,
	) error {
		if _, ok := object.(*corev1.Secret); ok && away {
			return errors.New("the server is currently unable to handle the request")
		}
		return c.Get(ctx, key, object, options...)
	}})
	if err := s.reconcile(); err == nil {
		t.Fatal("the Secret was not read")
	}
	away = false
	s.mustReconcile()
	if ready := s.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}
