package webhooks

import (
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

var target = v1alpha1.TargetRef{APIVersion: "apps/v1", Kind: v1alpha1.Deployment, Name: "web", UID: "u-1"}

var noon = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)

func micro(at time.Time) metav1.MicroTime { return metav1.NewMicroTime(at) }

// wantedError is an expected validation error: its field path, and part of its message.
type wantedError struct{ path, text string }

// expectErrors checks that there are exactly the wanted errors, in their order.
func expectErrors(t *testing.T, errs field.ErrorList, want []wantedError) {
	t.Helper()
	if len(errs) != len(want) {
		t.Fatalf("%d errors, want %d: %v", len(errs), len(want), errs)
	}
	for i, fieldErr := range errs {
		if fieldErr.Field != want[i].path || !strings.Contains(fieldErr.Error(), want[i].text) {
			t.Errorf("error %q, want one at %s about %q", fieldErr, want[i].path, want[i].text)
		}
	}
}

func TestAManualRestartNeedsOwnNameCurrentTimeAndPermission(t *testing.T) {
	const (
		by       = "spec.manual.requestedBy"
		at       = "spec.manual.requestedAt"
		override = "spec.manual.override"
	)
	requested := func(w *manualInput) *v1alpha1.ManualRestart { return &w.requested }
	for name, tc := range map[string]struct {
		edit func(*manualInput)
		want []wantedError
	}{
		"alice, now":                                {func(*manualInput) {}, nil},
		"in the name of bob":                        {func(w *manualInput) { requested(w).RequestedBy = "bob" }, []wantedError{{by, `write "alice"`}}},
		"in the name of Alice":                      {func(w *manualInput) { requested(w).RequestedBy = "Alice" }, []wantedError{{by, `write "alice"`}}},
		"in nobody's name":                          {func(w *manualInput) { requested(w).RequestedBy = "" }, []wantedError{{by, `write "alice"`}}},
		"five minutes ago":                          {func(w *manualInput) { requested(w).RequestedAt = micro(noon.Add(-5 * time.Minute)) }, nil},
		"in five minutes":                           {func(w *manualInput) { requested(w).RequestedAt = micro(noon.Add(5 * time.Minute)) }, nil},
		"more than five minutes ago":                {func(w *manualInput) { requested(w).RequestedAt = micro(noon.Add(-5*time.Minute - 1)) }, []wantedError{{at, "within 5 minutes of the current time, which is 2026-08-06T12:00:00.000000Z"}}},
		"in more than five minutes":                 {func(w *manualInput) { requested(w).RequestedAt = micro(noon.Add(5*time.Minute + 1)) }, []wantedError{{at, "within 5 minutes"}}},
		"in the year 2100":                          {func(w *manualInput) { requested(w).RequestedAt = micro(noon.AddDate(74, 0, 0)) }, []wantedError{{at, "within 5 minutes"}}},
		"never":                                     {func(w *manualInput) { requested(w).RequestedAt = metav1.MicroTime{} }, []wantedError{{at, "within 5 minutes"}}},
		"now in another zone":                       {func(w *manualInput) { requested(w).RequestedAt = micro(noon.In(time.FixedZone("x", 7200))) }, nil},
		"before the last manual restart":            {func(w *manualInput) { w.old = &v1alpha1.ManualRestart{RequestedAt: micro(noon.Add(time.Microsecond))} }, []wantedError{{at, "earlier than the previous manual restart, which was requested at 2026-08-06T12:00:00.000001Z"}}},
		"after the last manual restart":             {func(w *manualInput) { w.old = &v1alpha1.ManualRestart{RequestedAt: micro(noon.Add(-time.Hour))} }, nil},
		"at the instant of the last manual restart": {func(w *manualInput) { w.old = &v1alpha1.ManualRestart{RequestedAt: micro(noon)} }, nil},
		"an override with permission": {func(w *manualInput) {
			requested(w).Override = true
			w.mayOverride = true
		}, nil},
		"an override without permission": {func(w *manualInput) { requested(w).Override = true }, []wantedError{{override, "no permission to override kickrequests.kick.dev"}}},
		"everything wrong at once": {func(w *manualInput) {
			w.requested = v1alpha1.ManualRestart{RequestedBy: "bob", Override: true}
		}, []wantedError{{by, "alice"}, {at, "5 minutes"}, {override, "no permission"}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := manualInput{requested: v1alpha1.ManualRestart{RequestedAt: micro(noon), RequestedBy: "alice"}, writer: "alice", now: noon}
			tc.edit(&w)
			expectErrors(t, validateManual(w), tc.want)
		})
	}
}

func TestARequestIsNamedAfterItsTarget(t *testing.T) {
	long := strings.Repeat("a", 253)
	for name, tc := range map[string]struct {
		name string
		ref  v1alpha1.TargetRef
		want []wantedError
	}{
		"the name":            {"deployment-web", target, nil},
		"another":             {"web", target, []wantedError{{"metadata.name", `"deployment-web"`}}},
		"that of another one": {"statefulset-web", target, []wantedError{{"metadata.name", `"deployment-web"`}}},
		"a long one cut":      {"deployment-" + long[:242], v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: long}, []wantedError{{"metadata.name", "because the name of a KickRequest is derived"}}},
	} {
		t.Run(name, func(t *testing.T) {
			expectErrors(t, validateName(&v1alpha1.KickRequest{
				Name: tc.name, Spec: v1alpha1.KickRequestSpec{TargetRef: tc.ref},
			}), tc.want)
		})
	}
}

func TestTheTargetUIDMatchesTheWorkload(t *testing.T) {
	for name, tc := range map[string]struct {
		found types.UID
		want  []wantedError
	}{
		"the workload":         {"u-1", nil},
		"another of its name":  {"u-2", []wantedError{{"spec.targetRef.uid", "has no deployment/web with this UID"}}},
		"no workload any more": {"", []wantedError{{"spec.targetRef.uid", "has no deployment/web with this UID"}}},
	} {
		t.Run(name, func(t *testing.T) { expectErrors(t, validateTargetUID(target, tc.found), tc.want) })
	}
}
