package obstacle

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/internal/core/instant"
)

// preparing are the warnings by which the kubelet and the volume controllers say why a Pod's containers are not created. Other warnings may
// repeat what a container has said.
var preparing = []string{"FailedMount", "FailedAttachVolume", "FailedMapVolume", "FailedCreatePodSandBox"}

// lastWarning is the newest event that says why the containers of a Pod are not created.
func (e Evidence) lastWarning(pod *corev1.Pod) *corev1.Event {
	return newest(slices.DeleteFunc(slices.Clone(e.Events), func(event corev1.Event) bool {
		return event.InvolvedObject.UID != pod.UID || !slices.Contains(preparing, event.Reason)
	}))
}

// newest returns the event that occurred last, nil for none.
func newest(events []corev1.Event) *corev1.Event {
	if len(events) == 0 {
		return nil
	}
	return new(slices.MaxFunc(events, func(a, b corev1.Event) int { return happened(&a).Compare(happened(&b)) }))
}

// happened returns when an event last occurred. The two event APIs store that in different fields.
func happened(event *corev1.Event) time.Time {
	series := ptr.Deref(event.Series, corev1.EventSeries{})
	return instant.Latest(event.CreationTimestamp.Time, event.LastTimestamp.Time, event.EventTime.Time, series.LastObservedTime.Time)
}

// Refusal says why the controller of a workload could not create Pods. It is empty unless the newest event reports that
// failure. The controllers of StatefulSets and DaemonSets report it only in events.
func Refusal(events []corev1.Event) string {
	last := newest(events)
	if last == nil || last.Reason != "FailedCreate" {
		return ""
	}
	return last.Message
}
