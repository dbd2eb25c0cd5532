package notifications

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func (s *fixture) stored() *v1alpha1.KickNotification {
	s.t.Helper()
	current := &v1alpha1.KickNotification{}
	if err := s.client.Get(s.t.Context(), notificationName, current); err != nil {
		s.t.Fatal(err)
	}
	return current
}

func (s *fixture) requestTest(id string) {
	s.t.Helper()
	current := s.stored()
	current.Annotations = map[string]string{v1alpha1.NotificationTestAnnotation: id}
	if err := s.client.Update(s.t.Context(), current); err != nil {
		s.t.Fatal(err)
	}
}

func TestATestMessageIsNotRepeatedAfterAConflictOrByTheNextLeader(t *testing.T) {
	s := newFixture(t)
	s.requestTest("1")
	s.onReceive = func() { s.requestTest("1") }
	if err := s.reconcile(); err == nil {
		t.Fatal("the status was stored despite a concurrent write")
	}
	s.finish()
	s.restart()
	s.finish()
	if result := s.stored().Status.LastTest; len(s.attempts()) != 1 || result == nil || !result.Delivered {
		t.Errorf("attempts %v, result %+v", s.attempts(), result)
	}
}

func TestTestMessagesAreRateLimitedAndSkipTheBackoff(t *testing.T) {
	s := newFixture(t)
	s.respondWith(http.StatusInternalServerError)
	for _, id := range []string{"1", "2", "3", "4"} {
		s.requestTest(id)
		s.finish()
	}
	if len(s.at) != 4 || s.at[3].Sub(s.at[0]) != 3*time.Second {
		t.Errorf("attempts at %v, want four, a second apart", s.at)
	}
}

func TestAReceiverThatWantsNoMessageGetsNoTestMessage(t *testing.T) {
	for want, status := range map[string]int{"it no longer exists": http.StatusGone, "send nothing until 2026-08-06T13:10:00Z": http.StatusTooManyRequests} {
		s := newFixture(t)
		s.respondWithRetryAfter(status, "600")
		for _, id := range []string{"1", "2"} {
			s.requestTest(id)
			s.finish()
		}
		if result := s.stored().Status.LastTest; len(s.attempts()) != 1 || result.Delivered || !strings.Contains(result.Failure, want) {
			t.Errorf("status %d: attempts %v, result %+v", status, s.attempts(), result)
		}
	}
}
