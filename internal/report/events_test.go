package report

import (
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// notes records the notes of events.
type notes []string

func (n *notes) Eventf(_, _ runtime.Object, _, _, _, note string, arguments ...any) {
	*n = append(*n, fmt.Sprintf(note, arguments...))
}

func TestEventNotesAreTruncatedToTheAPILimit(t *testing.T) {
	const limit = 1024 // NoteLengthLimit of the API server, in bytes
	object := &v1alpha1.KickRequest{}
	long := strings.Repeat("é", limit/2)
	for range 4 {
		object.Status.Causes = append(object.Status.Causes, v1alpha1.SourceChange{Kind: v1alpha1.ConfigMap, Name: strings.Repeat("n", 253)})
	}
	recorded := &notes{}
	events := &Events{Recorder: recorded}
	events.Kicked(object, object)
	events.DryRun(object, object)
	events.NotificationStatusChanged(object, "Reason", long, true)
	events.PolicyStatusChanged(object, "Reason", long, true)
	for _, phase := range phases {
		object.Status.Phase = phase
		events.RequestStatusChanged(object, object, "Reason", long, true)
	}
	for _, note := range *recorded {
		if len(note) > limit || !utf8.ValidString(note) {
			t.Errorf("the API server refuses an event with this note of %d bytes: %.40s…", len(note), note)
		}
	}
	if len(*recorded) != 4+len(phases) {
		t.Errorf("%d events", len(*recorded))
	}
}

// headers records the object, the type and the reason of events.
type headers []string

func (h *headers) Eventf(regarding, _ runtime.Object, severity, reason, _, _ string, _ ...any) {
	*h = append(*h, fmt.Sprintf("%T %s %s", regarding, severity, reason))
}

func TestAFailedReleaseAndABlockedRolloutWarnOnTheWorkload(t *testing.T) {
	for phase, reason := range map[v1alpha1.Phase]string{
		v1alpha1.PhaseWaitingForGate:    v1alpha1.ReasonReleaseFailed,
		v1alpha1.PhaseWaitingForRollout: v1alpha1.ReasonRolloutBlocked,
		v1alpha1.PhaseExecuting:         v1alpha1.ReasonRolloutBlocked,
	} {
		recorded := &headers{}
		request := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: phase}}
		(&Events{Recorder: recorded}).RequestStatusChanged(&appsv1.Deployment{}, request, reason, "why", true)
		if got := strings.Join(*recorded, ", "); got != "*v1.Deployment Warning KickBlocked" {
			t.Errorf("%s/%s: the events are %q", phase, reason, got)
		}
	}
}

func TestKickDelayedSaysWhetherTheWaitCanEndEarlier(t *testing.T) {
	for want, gate := range map[string]*v1alpha1.Gate{
		"is delayed until T at the latest:": {Reason: v1alpha1.ReasonMinInterval, EndsAt: "T"},
		"is delayed until T:":               {Reason: v1alpha1.ReasonOutsideSchedule, RequeueAt: "T"},
		"is delayed with no known end:":     {Reason: v1alpha1.ReasonPolicySuspended},
	} {
		recorded := &notes{}
		request := &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Gate: gate}}
		(&Events{Recorder: recorded}).Delayed(request, request)
		if !strings.Contains((*recorded)[0], want) {
			t.Errorf("got %q, want %q", *recorded, want)
		}
	}
}
