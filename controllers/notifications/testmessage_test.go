package notifications

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func (f *fixture) stored() *v1alpha1.KickNotification {
	f.t.Helper()
	current := &v1alpha1.KickNotification{}
	if err := f.client.Get(f.t.Context(), notificationName, current); err != nil {
		f.t.Fatal(err)
	}
	return current
}

func (f *fixture) requestTest(id string) {
	f.t.Helper()
	current := f.stored()
	current.Annotations = map[string]string{v1alpha1.NotificationTestAnnotation: id}
	if err := f.client.Update(f.t.Context(), current); err != nil {
		f.t.Fatal(err)
	}
}

func TestATestMessageIsNotRepeatedAfterAConflictOrByTheNextLeader(t *testing.T) {
	f := newFixture(t)
	f.requestTest("1")
	f.onReceive = func() { f.requestTest("1") }
	if err := f.reconcile(); err == nil {
		t.Fatal("the status was stored despite a concurrent write")
	}
	f.finish()
	f.restart()
	f.finish()
	if result := f.stored().Status.LastTest; len(f.attempts()) != 1 || result == nil || !result.Delivered {
		t.Errorf("attempts %v, result %+v", f.attempts(), result)
	}
}

func TestTestMessagesAreRateLimitedAndSkipTheBackoff(t *testing.T) {
	f := newFixture(t)
	f.respondWith(http.StatusInternalServerError)
	for _, id := range []string{"1", "2", "3", "4"} {
		f.requestTest(id)
		f.finish()
	}
	if len(f.at) != 4 || f.at[3].Sub(f.at[0]) != 3*time.Second {
		t.Errorf("attempts at %v, want four, a second apart", f.at)
	}
}

func TestAReceiverThatWantsNoMessageGetsNoTestMessage(t *testing.T) {
	for want, status := range map[string]int{"it no longer exists": http.StatusGone, "send nothing until 2026-08-06T13:10:00Z": http.StatusTooManyRequests} {
		f := newFixture(t)
		f.respondWithRetryAfter(status, "600")
		for _, id := range []string{"1", "2"} {
			f.requestTest(id)
			f.finish()
		}
		if result := f.stored().Status.LastTest; len(f.attempts()) != 1 || result.Delivered || !strings.Contains(result.Failure, want) {
			t.Errorf("status %d: attempts %v, result %+v", status, f.attempts(), result)
		}
	}
}
