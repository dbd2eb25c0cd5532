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

// failedCreate is the reason with which a controller reports that the API server refuses a Pod.
const failedCreate = "FailedCreate"

// PodCreateFailure says why the controller of a StatefulSet or DaemonSet cannot create Pods, which it reports only in events. It is empty
// if a Pod has been created since. Other events say nothing of that, such as KICK's own.
func PodCreateFailure(events []corev1.Event, pods []Pod, replicas int32) string {
	refusal := newestEvent(slices.DeleteFunc(slices.Clone(events), func(event corev1.Event) bool { return event.Reason != failedCreate }))
	if refusal == nil {
		return ""
	}
	var lastCreation time.Time
	for i := range events {
		if events[i].Reason == "SuccessfulCreate" {
			lastCreation = timeutil.Latest(lastCreation, eventTime(&events[i]))
		}
	}
	allReady := true
	for i := range pods {
		lastCreation = timeutil.Latest(lastCreation, pods[i].CreatedAt)
		allReady = allReady && pods[i].Ready
	}
	// Within one second the order is unknown. If no Pod is missing, only a DaemonSet that surges can need another.
	lacksPod := len(pods) < int(replicas) && !lastCreation.After(eventTime(refusal))
	cannotSurge := allReady && lastCreation.Before(eventTime(refusal))
	if lacksPod || cannotSurge {
		return refusal.Message
	}
	return ""
}
