package timeline_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/timeline"
)

const days = 24 * 3600

// restartAt is a restart that followed its change by 20 seconds and took a minute.
func restartAt(seconds int) v1alpha1.RestartRecord {
	return v1alpha1.RestartRecord{
		StartedAt: micro(seconds), Sources: secretAt(seconds - 20), EndedAt: new(micro(seconds + 60)), Result: v1alpha1.ReasonSucceeded,
	}
}

func restarted(name string, history ...v1alpha1.RestartRecord) v1alpha1.KickRequest {
	return requestOf(name, v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseSucceeded, CompletedAt: history[0].EndedAt, History: history},
		v1alpha1.ReasonSucceeded, "the restart is complete")
}

func fullTimeline(events []corev1.Event, requests ...v1alpha1.KickRequest) timeline.Timeline {
	return timeline.Of(requests, events, timeline.EarliestStart(requests, at(-days)), noon)
}

// freeze blocks a restart for weeks. Somebody overrode it for one workload a week ago, and all events have expired.
func freeze() timeline.Timeline {
	emergency := restartAt(-7*days + 5000)
	failed := restartAt(-12*days - 9000)
	emergency.Sources = secretAt(-9 * days)
	emergency.Waited = &v1alpha1.Wait{Since: micro(-9 * days), Reasons: []string{v1alpha1.ReasonOutsideSchedule}}
	emergency.Manual = &v1alpha1.ManualRestart{RequestedAt: micro(-7*days + 4999), RequestedBy: "anna", Reason: "leak <db>", Override: true}
	failed.Result = v1alpha1.ReasonRolledBack
	failed.Failure = "the restart was rolled back"
	blocked := requestOf("orders", v1alpha1.KickRequestStatus{
		Phase: v1alpha1.PhaseWaitingForGate, Causes: secretAt(-9 * days), History: []v1alpha1.RestartRecord{restartAt(-12*days - 9000)},
		Gate: &v1alpha1.Gate{Reason: v1alpha1.ReasonOutsideSchedule, RequeueAt: "2026-08-17T00:00:00Z"},
	}, v1alpha1.ReasonOutsideSchedule, "outside the schedule of policy freeze")
	for i := range blocked.Status.Conditions {
		blocked.Status.Conditions[i].LastTransitionTime.Time = at(-9 * days)
	}
	return fullTimeline(nil, restarted("web", emergency, failed), blocked)
}

// nightly is a full history.
func nightly() timeline.Timeline {
	var history []v1alpha1.RestartRecord
	for i := range 10 {
		history = append(history, restartAt(-35000-i*days))
	}
	return fullTimeline(nil, restarted("web", history...))
}

func TestHistoryAndEventsShowARestartOnce(t *testing.T) {
	record := restartAt(-600)
	record.Waited = &v1alpha1.Wait{Since: micro(-619), Reasons: []string{v1alpha1.ReasonMinInterval}}
	events := []corev1.Event{
		event("KickRequest", "deployment-web", "request-web", "KickWaiting", "MinInterval", -619),
		event("Deployment", "web", "web", "Kicked", "announced late, by the next leader", -570),
		event("Deployment", "web", "web", "KickSucceeded", "the restart is complete", -540),
	}
	want := []timeline.Kind{timeline.Change, timeline.Wait, timeline.Restart, timeline.Rollout, timeline.Done}
	for expired := range len(events) + 1 {
		var kinds []timeline.Kind
		for _, item := range fullTimeline(events[expired:], restarted("web", record)).Lanes[0].Items {
			kinds = append(kinds, item.Kind)
		}
		if diff := cmp.Diff(want, kinds); diff != "" {
			t.Errorf("after %d events have expired (-want +got):\n%s", expired, diff)
		}
	}
}
