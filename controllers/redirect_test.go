package controllers

import (
	"errors"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

// redirected is a fixture in which the webhook has just stored a redirected restart by alice on the Deployment web.
func redirected(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t, 0, "web")
	f.must(f.observe(db))
	web := f.deployment("web")
	text, err := restartannotation.NewRedirect("alice", "now", f.clock.Now()).Sign(f.Ledger.Key().Secret, web.UID)
	web.Annotations = map[string]string{restartannotation.RedirectKey: text}
	f.must(err, f.client.Update(t.Context(), web))
	return f
}

func TestARedirectedRestartSurvivesACrashAtEachWrite(t *testing.T) {
	for _, written := range []string{"deployment-web", "web"} {
		for _, stored := range []bool{false, true} {
			f := redirected(t)
			f.failBefore = func(_, name string) error { return map[string]error{written: errors.New("crashed")}[name] }
			if stored {
				f.failAfter = f.failBefore
				f.failBefore = noError
			}
			if f.try("web") == nil {
				t.Fatalf("%s was not written", written)
			}
			f.failBefore = noError
			f.failAfter = noError
			f.becomeLeader(0)
			f.must(f.try("web"), f.try("web"))
			manual := get(f, "deployment-web", &v1alpha1.KickRequest{}).Spec.Manual
			left := f.deployment("web").Annotations
			if manual == nil || manual.RequestedBy != "alice" || len(left) > 0 || len(f.stamped("web")) != 1 {
				t.Errorf("a crash at %s, stored %t: manual restart %+v, annotations %v, stamped %v", written, stored, manual, left, f.stamped("web"))
			}
		}
	}
}

func TestARedirectAnnotationThatCannotBeRemovedDoesNotBlockItsRequest(t *testing.T) {
	f := redirected(t)
	f.failBefore = func(call, name string) error {
		if call == toStamp && name == "web" {
			return apierrors.NewBadRequest("no writes today")
		}
		return nil
	}
	f.must(f.try("web"), f.try("web"))
	if got := f.decide("web"); got != v1alpha1.ReasonRestartDenied {
		t.Errorf("the request shows %s", got)
	}
}

func TestAnExpiredRedirectRestoredByARollbackIsDropped(t *testing.T) {
	f := redirected(t)
	f.clock.Step(48 * time.Hour)
	f.must(f.try("web"))
	if manual := get(f, "deployment-web", &v1alpha1.KickRequest{}).Spec.Manual; manual != nil || len(f.deployment("web").Annotations) > 0 {
		t.Errorf("manual restart %+v, annotations %v", manual, f.deployment("web").Annotations)
	}
}
