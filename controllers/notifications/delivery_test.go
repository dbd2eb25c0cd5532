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
	f := newFixture(t, succeededRequest("a", time.Minute))
	f.reconciler.Options.Cluster = "prod-eu"
	f.finish()
	f.mu.Lock()
	defer f.mu.Unlock()
	if !strings.Contains(string(f.lastBody), `"cluster":"prod-eu"`) {
		t.Errorf("the receiver got %s", f.lastBody)
	}
}

func TestCompletionsAreSentInOrderAndOnce(t *testing.T) {
	f := newFixture(t, succeededRequest("c", 3*time.Minute), succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute), succeededRequest("before", -time.Second))
	f.mustReconcile()
	f.restart()
	f.finish()
	f.restart()
	f.finish()
	f.expectSent("a", "b", "c")
}

func TestAFailureIsRetriedWithBackoffAndKeepsTheOrder(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute))
	f.respondWith(http.StatusInternalServerError)
	began := f.now
	f.mustReconcile()
	f.mustReconcile()
	f.mustReconcile()
	f.expectSent("a", "a", "a")
	if waited := f.now.Sub(began); waited != 7*time.Second {
		t.Errorf("it waited %s, want 1 s, 2 s, 4 s", waited)
	}
	if ready := f.ready(); ready.Reason != v1alpha1.ReasonDeliveryFailing {
		t.Errorf("%+v", ready)
	}
	f.now = f.now.Add(-time.Second) // Another event triggers a reconcile before the backoff is over.
	f.mustReconcile()
	f.expectSent("a", "a", "a")
	f.respondWith(http.StatusOK)
	f.finish()
	f.expectSent("a", "a", "a", "a", "b")
	if ready := f.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}

func TestUnsentMessagesSurviveAStatusChangeAndAManagerRestart(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 2*time.Minute))
	f.respondWith(http.StatusBadGateway)
	f.mustReconcile()
	for _, name := range []string{"a", "b"} {
		request := succeededRequest(name, 0)
		if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(request), request); err != nil {
			t.Fatal(err)
		}
		request.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhasePending}
		if err := f.client.Status().Update(t.Context(), request); err != nil {
			t.Fatal(err)
		}
	}
	f.respondWith(http.StatusOK)
	f.restart()
	f.finish()
	f.expectSent("a", "a", "b")
}

func TestACompletionIsSentEvenIfTheRequestHasReopened(t *testing.T) {
	request := succeededRequest("a", time.Minute)
	end := *notify.CompletionEvent(request)
	request.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhasePending}
	f := newFixture(t, request)
	f.reconciler.states.of(notificationName).addCompletion(request.UID, end)
	f.mustReconcile()
	f.mustReconcile()
	f.expectSent("a")
}

// When many requests finish together, the watch may report a completion after its message was sent.
func TestALateWatchEventDoesNotRepeatAMessage(t *testing.T) {
	request := succeededRequest("a", time.Minute)
	f := newFixture(t, request)
	f.mustReconcile()
	f.reconciler.states.of(notificationName).addCompletion(request.UID, *notify.CompletionEvent(request))
	f.mustReconcile()
	if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(request), request); err != nil {
		t.Fatal(err)
	}
	request.Status.CompletedAt = new(metav1.NewMicroTime(startTime.Add(2 * time.Minute)))
	if err := f.client.Status().Update(t.Context(), request); err != nil {
		t.Fatal(err)
	}
	f.mustReconcile()
	f.mustReconcile()
	f.expectSent("a", "a")
}

// A request keeps four messages. A workload may restart more often than that while the receiver is down.
func TestMessagesOverTheLimitOfARequestAreDropped(t *testing.T) {
	request := succeededRequest("a", 6*time.Minute)
	f := newFixture(t, request)
	registry := prometheus.NewRegistry()
	registered := report.NewMetrics(registry)
	f.reconciler.Metrics = registered
	for minute := range 5 {
		f.reconciler.states.of(notificationName).addCompletion(request.UID, *notify.CompletionEvent(succeededRequest("a", time.Duration(minute+1)*time.Minute)))
	}
	f.respondWith(http.StatusBadGateway)
	f.mustReconcile()
	f.respondWith(http.StatusOK)
	f.finish()
	f.expectSent("a", "a", "a", "a", "a")
	got := counters.ByOutcome(t, registry, "kick_notifications_total")
	if got[report.MessageDelivered] != 4 || got[report.MessageDropped] != 2 {
		t.Errorf("of 6 messages: %v", got)
	}
}

func TestExpiredMessagesAreDropped(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute), succeededRequest("b", 20*time.Hour))
	f.now = startTime.Add(notify.MaxAge + time.Hour)
	f.mustReconcile()
	f.expectSent("b")
}

// A user may create a notification because restarts have been waiting for days.
func TestAnOngoingWaitDoesNotExpire(t *testing.T) {
	waiting := succeededRequest("a", 0)
	waiting.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{{
		Type: v1alpha1.ConditionRestarted, Status: metav1.ConditionUnknown, Reason: v1alpha1.ReasonOutsideSchedule,
		LastTransitionTime: metav1.NewTime(startTime.Add(-3 * 24 * time.Hour)),
	}}}
	f := newFixture(t, waiting)
	notification := &v1alpha1.KickNotification{}
	if err := f.client.Get(t.Context(), notificationName, notification); err != nil {
		t.Fatal(err)
	}
	notification.Spec.Events = []v1alpha1.NotificationEvent{v1alpha1.NotifyWaitingTooLong}
	if err := f.client.Update(t.Context(), notification); err != nil {
		t.Fatal(err)
	}
	f.mustReconcile()
	f.mustReconcile()
	f.expectSent("a")
}

// Each wait causes one message, even if the user edits the threshold.
func TestAnotherThresholdRepeatsNoMessage(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		want   []string
	}{
		"a sent message":    {http.StatusOK, []string{"a", "b"}},
		"an unsent message": {http.StatusBadGateway, []string{"a", "a", "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			var requests []*v1alpha1.KickRequest
			for i, name := range []string{"a", "b"} {
				waiting := succeededRequest(name, 0)
				waiting.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{{
					Type: v1alpha1.ConditionRestarted, Status: metav1.ConditionUnknown, Reason: v1alpha1.ReasonOutsideSchedule,
					LastTransitionTime: metav1.NewTime(startTime.Add(time.Duration(i) * time.Minute)),
				}}}
				requests = append(requests, waiting)
			}
			f := newFixture(t, requests...)
			f.now = startTime.Add(2 * time.Hour)
			f.respondWith(c.status)
			for _, threshold := range []time.Duration{time.Hour, 30 * time.Minute, 90 * time.Minute} {
				notification := &v1alpha1.KickNotification{}
				if err := f.client.Get(t.Context(), notificationName, notification); err != nil {
					t.Fatal(err)
				}
				notification.Generation++
				notification.Spec.Events = []v1alpha1.NotificationEvent{v1alpha1.NotifyWaitingTooLong}
				notification.Spec.WaitingThreshold = &v1alpha1.Duration{Duration: threshold}
				if err := f.client.Update(t.Context(), notification); err != nil {
					t.Fatal(err)
				}
				f.mustReconcile()
				f.respondWith(http.StatusOK)
			}
			f.expectSent(c.want...)
		})
	}
}

// During the backoff for a failing receiver, a request waits too long, and finishes before the next attempt.
func TestAWaitThatBecomesTooLongDuringAPauseIsReported(t *testing.T) {
	waiting := succeededRequest("b", 0)
	waiting.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseWaitingForGate, Conditions: []metav1.Condition{{
		Type: v1alpha1.ConditionRestarted, Status: metav1.ConditionUnknown, Reason: v1alpha1.ReasonOutsideSchedule,
		LastTransitionTime: metav1.NewTime(startTime.Add(9 * time.Minute)),
	}}}
	f := newFixture(t, succeededRequest("a", time.Minute), waiting)
	notification := &v1alpha1.KickNotification{}
	if err := f.client.Get(t.Context(), notificationName, notification); err != nil {
		t.Fatal(err)
	}
	notification.Spec.Events = append(notification.Spec.Events, v1alpha1.NotifyWaitingTooLong)
	if err := f.client.Update(t.Context(), notification); err != nil {
		t.Fatal(err)
	}
	f.respondWith(http.StatusBadGateway)
	end := startTime.Add(71 * time.Minute)
	for f.now.Before(end) {
		f.mustReconcile()
	}
	failed := f.attempts()
	if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(waiting), waiting); err != nil {
		t.Fatal(err)
	}
	waiting.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseNoLongerRequired}
	if err := f.client.Status().Update(t.Context(), waiting); err != nil {
		t.Fatal(err)
	}
	f.respondWith(http.StatusOK)
	f.now = end.Add(10 * time.Minute)
	f.finish()
	if sent := f.attempts()[len(failed):]; len(sent) != 2 || !strings.HasPrefix(sent[1], "b-WaitingTooLong-") {
		t.Errorf("sent %v", sent)
	}
}

// A message may repeat the text with which another webhook denied the restart, and that text can contain any characters.
func TestAMessageIsStoredWithAnyCharacters(t *testing.T) {
	request := succeededRequest("a", time.Minute)
	request.Status.Phase = v1alpha1.PhaseFailed
	request.Status.Conditions = []metav1.Condition{{
		Type: v1alpha1.ConditionReady, Status: metav1.ConditionFalse, Reason: v1alpha1.ReasonRolloutFailed, Message: "no rollouts today \U0001FAE9\x7f",
	}}
	f := newFixture(t, request, succeededRequest("b", 2*time.Minute))
	f.respondWith(http.StatusBadGateway)
	if err := f.reconcile(); err != nil {
		t.Error(err)
	}
	f.respondWith(http.StatusOK)
	f.finish()
	f.expectSent("a", "a", "b")
}

func TestAFailedWriteOfTheRecordRepeatsNoMessage(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	f.patchErr = errors.New("the API server is unavailable")
	for range 3 {
		if err := f.reconcile(); err == nil {
			t.Error("no error")
		}
	}
	f.expectSent("a")
	f.patchErr = nil
	f.mustReconcile()
	f.restart()
	f.mustReconcile()
	f.expectSent("a")
}

func TestAChangedSecretIsTriedAtOnce(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	f.respondWith(http.StatusUnauthorized)
	for range 8 {
		f.mustReconcile()
	}
	count := len(f.attempts())
	f.now = f.now.Add(-time.Minute)
	f.mustReconcile()
	if len(f.attempts()) != count {
		t.Fatal("it did not wait")
	}
	secret := &corev1.Secret{Namespace: "shop", Name: "hook"}
	if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(secret), secret); err != nil {
		t.Fatal(err)
	}
	secret.Data["headers"] = []byte("Authorization: Bearer right")
	if err := f.client.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	f.respondWith(http.StatusOK)
	f.mustReconcile()
	if len(f.attempts()) != count+1 {
		t.Error("it waited on")
	}
}

func TestASecretThatIsPermittedByNameNeedsNoLabel(t *testing.T) {
	f := newFixture(t, succeededRequest("a", time.Minute))
	secret := &corev1.Secret{Namespace: "shop", Name: "hook"}
	if err := f.client.Get(t.Context(), client.ObjectKeyFromObject(secret), secret); err != nil {
		t.Fatal(err)
	}
	secret.Labels = nil
	if err := f.client.Update(t.Context(), secret); err != nil {
		t.Fatal(err)
	}
	f.mustReconcile()
	f.expectSent()
	if ready := f.ready(); ready.Reason != v1alpha1.ReasonSecretNotPermitted {
		t.Errorf("%+v", ready)
	}
	f.reconciler.Options.Secrets = map[types.NamespacedName]bool{{Namespace: "shop", Name: "hook"}: true}
	f.mustReconcile()
	f.expectSent("a")
}

// The error for a Secret clears once the Secret is fixed, even if the first read after the fix fails.
func TestAFixedSecretIsReadAgainAfterAFailedRead(t *testing.T) {
	f := newFixture(t)
	secret := &corev1.Secret{}
	if err := f.client.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "hook"}, secret); err != nil {
		t.Fatal(err)
	}
	good := secret.Data["url"]
	write := func(url []byte) {
		t.Helper()
		secret.Data["url"] = url
		if err := f.client.Update(t.Context(), secret); err != nil {
			t.Fatal(err)
		}
	}
	write([]byte("nonsense"))
	f.mustReconcile()
	if ready := f.ready(); ready.Reason != v1alpha1.ReasonSecretInvalid {
		t.Fatalf("%+v", ready)
	}
	write(good)
	unavailable := true
	f.reconciler.Client = interceptor.NewClient(f.client, interceptor.Funcs{Get: func(
		ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption,
	) error {
		if _, ok := object.(*corev1.Secret); ok && unavailable {
			return errors.New("the server is currently unable to handle the request")
		}
		return c.Get(ctx, key, object, options...)
	}})
	if err := f.reconcile(); err == nil {
		t.Fatal("the Secret was not read")
	}
	unavailable = false
	f.mustReconcile()
	if ready := f.ready(); ready.Status != metav1.ConditionTrue {
		t.Errorf("%+v", ready)
	}
}
