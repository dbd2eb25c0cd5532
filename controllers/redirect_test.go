package controllers

import (
	"errors"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// redirected is a shop in which admission has just stored a wish of alice on the Deployment web.
func redirected(t *testing.T) *fixture {
	t.Helper()
	s := newFixture(t, 0, "web")
	s.must(s.observe(db))
	web := s.deployment("web")
	text, err := restartannotation.NewRedirect("alice", "now", s.clock.Now()).Sign(s.Ledger.Key().Secret, web.UID)
	web.Annotations = map[string]string{restartannotation.RedirectKey: text}
	s.must(err, s.client.Update(t.Context(), web))
	return s
}

func TestARedirectedRestartSurvivesACrashAtEachWrite(t *testing.T) {
	for _, written := range []string{"deployment-web", "web"} {
		for _, stored := range []bool{false, true} {
			s := redirected(t)
			s.failBefore = func(_, name string) error { return map[string]error{written: errors.New("crashed")}[name] }
			if stored {
				s.failBefore, s.failAfter = noError, s.failBefore
			}
			if s.try("web") == nil {
				t.Fatalf("%s was not written", written)
			}
			s.failBefore = noError
			s.failAfter = noError
			s.becomeLeader(0)
			s.must(s.try("web"), s.try("web"))
			manual := get(s, "deployment-web", &v1alpha1.KickRequest{}).Spec.Manual
			left := s.deployment("web").Annotations
			if manual == nil || manual.RequestedBy != "alice" || len(left) > 0 || len(s.stamped("web")) != 1 {
				t.Errorf("a crash at %s, stored %t: asked %+v, annotations %v, stamped %v", written, stored, manual, left, s.stamped("web"))
			}
		}
	}
}

func TestARedirectAnnotationThatCannotBeRemovedDoesNotBlockItsRequest(t *testing.T) {
	s := redirected(t)
	s.failBefore = func(call, name string) error {
		if call == toStamp && name == "web" {
			return apierrors.NewBadRequest("no writes today")
		}
		return nil
	}
	s.must(s.try("web"), s.try("web"))
	if got := s.decide("web"); got != v1alpha1.ReasonRestartDenied {
		t.Errorf("the request shows %s", got)
	}
}

func TestAnExpiredRedirectRestoredByARollbackIsDropped(t *testing.T) {
	s := redirected(t)
	s.clock.Step(48 * time.Hour)
	s.must(s.try("web"))
	if manual := get(s, "deployment-web", &v1alpha1.KickRequest{}).Spec.Manual; manual != nil || len(s.deployment("web").Annotations) > 0 {
		t.Errorf("asked %+v, annotations %v", manual, s.deployment("web").Annotations)
	}
}
