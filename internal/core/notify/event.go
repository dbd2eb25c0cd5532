// Package notify decides which messages a KickNotification sends about a KickRequest, and encodes them. It sends nothing.
//
// Events are derived from the status of the request, and deliveries are recorded on the request. A message is therefore sent
// at least once, even if the manager restarts. Its id consists of the request, the type and the time of the event, so a
// repeated message has the same id.
package notify

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Event is the subject of a message. Its JSON is the body of a message in the format JSON, and the data of a CloudEvent.
type Event struct {
	// ID is unique to the event and stays the same when the message is repeated.
	ID string `json:"id"`
	// Type is what happened.
	Type v1alpha1.NotificationEvent `json:"type"`
	// Time is when it happened.
	Time metav1.MicroTime `json:"time"`
	// Cluster is the name that KICK's administrator has given the cluster.
	Cluster string `json:"cluster,omitempty"`
	// Namespace of the request and the workload.
	Namespace string `json:"namespace"`
	// Notification is set only in a test message, which has no request and no workload.
	Notification string `json:"notification,omitempty"`
	// Request is the name of the request.
	Request string `json:"request"`
	// Workload is the target of the request.
	Workload Workload `json:"workload"`
	// Phase, Reason and Message come from the status of the request.
	Phase   v1alpha1.Phase `json:"phase"`
	Reason  string         `json:"reason"`
	Message string         `json:"message"`
	// Causes names the changes behind the restart. CausesOmitted counts the changes that did not fit.
	Causes        []v1alpha1.SourceChange `json:"causes,omitempty"`
	CausesOmitted int32                   `json:"causesOmitted,omitempty"`
}

// Workload names a workload.
type Workload struct {
	Kind v1alpha1.WorkloadKind `json:"kind"`
	Name string                `json:"name"`
}

// CompletionEvent returns the event for a request that has succeeded or failed, and nil for any other request.
func CompletionEvent(request *v1alpha1.KickRequest) *Event {
	phase := request.Status.Phase
	at := request.Status.CompletedAt
	switch {
	case at != nil && phase == v1alpha1.PhaseSucceeded:
		return newEvent(request, v1alpha1.NotifySucceeded, *at)
	case at != nil && phase == v1alpha1.PhaseFailed:
		return newEvent(request, v1alpha1.NotifyFailed, *at)
	default:
		return nil
	}
}

// WaitingEvent returns the event for a request that has been open for the threshold. Before then it returns the time at which the
// event is due. For a request that is not open it returns neither.
func WaitingEvent(request *v1alpha1.KickRequest, threshold time.Duration, now time.Time) (event *Event, dueAt time.Time) {
	since := request.Status.OpenSince()
	if since.IsZero() {
		return nil, time.Time{}
	}
	if warnedAt := request.Status.CertificateWarnedAt(); warnedAt != nil { // A certificate expires soon, so the wait is too long.
		return newEvent(request, v1alpha1.NotifyWaitingTooLong, *warnedAt), time.Time{}
	}
	dueAt = since.Add(threshold)
	if now.Before(dueAt) {
		return nil, dueAt
	}
	// The id uses the start of the wait, because the threshold may be edited during the wait.
	event = newEvent(request, v1alpha1.NotifyWaitingTooLong, metav1.NewMicroTime(since))
	event.Time = metav1.NewMicroTime(dueAt.UTC())
	return event, time.Time{}
}

func newEvent(request *v1alpha1.KickRequest, kind v1alpha1.NotificationEvent, at metav1.MicroTime) *Event {
	status := &request.Status
	event := &Event{
		ID:        fmt.Sprintf("%s-%s-%d", request.UID, kind, at.UnixMicro()),
		Type:      kind,
		Time:      metav1.NewMicroTime(at.UTC()),
		Namespace: request.Namespace,
		Request:   request.Name,
		Workload:  Workload{Kind: request.Spec.TargetRef.Kind, Name: request.Spec.TargetRef.Name},
		Phase:     status.Phase,
		Causes:    slices.Clone(status.Causes), CausesOmitted: status.CausesOmitted,
	}
	event.Reason = status.Ready().Reason
	event.Message = status.Ready().Message
	return event
}

// MaxAge is the age at which KICK drops an undelivered event.
const MaxAge = 24 * time.Hour

// Expired reports whether an event is too old to send.
func (e Event) Expired(now time.Time) bool { return now.Sub(e.Time.Time) > MaxAge }
