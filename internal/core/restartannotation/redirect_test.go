package restartannotation_test

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/restartannotation"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func TestOnlyAnUnmodifiedRedirectVerifies(t *testing.T) {
	text, err := restartannotation.NewRedirect("alice", "first", noon).Sign([]byte("key"), "web")
	if err != nil {
		t.Fatal(err)
	}
	for name, tc := range map[string]struct {
		text, key string
		workload  types.UID
		want      bool
	}{
		"as signed":        {text, "key", "web", true},
		"another name":     {strings.Replace(text, "alice", "bob", 1), "key", "web", false},
		"another time":     {strings.Replace(text, "2026", "2027", 1), "key", "web", false},
		"another stamp":    {strings.Replace(text, "first", "second", 1), "key", "web", false},
		"another workload": {text, "key", "api", false},
		"another key":      {text, "new", "web", false},
		"no JSON":          {"alice", "key", "web", false},
	} {
		if got := restartannotation.RedirectFrom(map[string]string{restartannotation.RedirectKey: tc.text}).Verify([]byte(tc.key), tc.workload); got != tc.want {
			t.Errorf("%s: verified %t, want %t", name, got, tc.want)
		}
	}
}

func TestARedirectKeepsALaterRestartOrAWaitingOverride(t *testing.T) {
	for name, tc := range map[string]struct {
		after    time.Duration
		override bool
		phase    v1alpha1.Phase
		want     string
	}{
		"an earlier restart":  {-time.Minute, false, v1alpha1.PhaseWaitingForGate, "alice"},
		"a later restart":     {time.Minute, false, v1alpha1.PhaseWaitingForGate, "olga"},
		"a waiting override":  {-time.Minute, true, v1alpha1.PhaseWaitingForGate, "olga"},
		"a finished override": {-time.Minute, true, v1alpha1.PhaseSucceeded, "alice"},
	} {
		current := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: tc.phase}}
		current.Spec.Manual = &v1alpha1.ManualRestart{RequestedBy: "olga", RequestedAt: metav1.NewMicroTime(noon.Add(tc.after)), Override: tc.override}
		got := restartannotation.NewRedirect("alice", "", noon).ManualRestart(current)
		inheritsOverride := got.RequestedBy == "alice" && got.Override
		if got.RequestedBy != tc.want || inheritsOverride {
			t.Errorf("%s: %+v, want the restart of %s", name, got, tc.want)
		}
	}
}

func TestARepeatedRedirectKeepsTheStoredReason(t *testing.T) {
	for current, want := range map[string]string{
		"redirected by the guard":           "redirected by the guard", // Earlier versions stored this.
		"redirected by the restart webhook": "redirected by the restart webhook",
		"redirected by the team":            "redirected by the restart webhook; earlier request by anna: redirected by the team",
		"new licence":                       "redirected by the restart webhook; earlier request by anna: new licence",
	} {
		waiting := &v1alpha1.KickRequest{}
		waiting.Spec.Manual = &v1alpha1.ManualRestart{RequestedAt: metav1.NewMicroTime(noon), RequestedBy: "anna", Reason: current}
		if got := (restartannotation.Redirect{By: "ben", At: noon.Add(time.Minute)}).ManualRestart(waiting).Reason; got != want {
			t.Errorf("after %q the reason is %q, want %q", current, got, want)
		}
	}
}
