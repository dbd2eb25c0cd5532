package rollout

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// setupWarningReasons are the reasons of the events in which the kubelet and the volume controllers report why a Pod's containers are not
// created. Other warnings may quote the output of a container.
var setupWarningReasons = []string{"FailedMount", "FailedAttachVolume", "FailedMapVolume", "FailedCreatePodSandBox"}

// lastSetupWarning is the newest event that says why the containers of a Pod are not created.
func (in DiagnosisInput) lastSetupWarning(pod *Pod) *corev1.Event {
	return newestEvent(slices.DeleteFunc(slices.Clone(in.Events), func(event corev1.Event) bool {
		return event.InvolvedObject.UID != pod.UID || !slices.Contains(setupWarningReasons, event.Reason)
	}))
}

// newestEvent returns the event that occurred last, nil for none.
func newestEvent(events []corev1.Event) *corev1.Event {
	if len(events) == 0 {
		return nil
	}
	return new(slices.MaxFunc(events, func(a, b corev1.Event) int { return eventTime(&a).Compare(eventTime(&b)) }))
}

// eventTime returns when an event last occurred. The two event APIs store that in different fields.
func eventTime(event *corev1.Event) time.Time {
	series := ptr.Deref(event.Series, corev1.EventSeries{})
	return timeutil.Latest(event.CreationTimestamp.Time, event.LastTimestamp.Time, event.EventTime.Time, series.LastObservedTime.Time)
}

// PodCreateFailure says why the controller of a workload could not create Pods. It is empty unless the newest event reports that
// failure. The controllers of StatefulSets and DaemonSets report it only in events.
func PodCreateFailure(events []corev1.Event) string {
	last := newestEvent(events)
	if last == nil || last.Reason != "FailedCreate" {
		return ""
	}
	return last.Message
}
