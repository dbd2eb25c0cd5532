// Package report emits KICK's events, metrics and traces. Callers report a fact only after it is stored. Nothing derived
// from the content of a source is ever reported.
package report

import (
	"cmp"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/words"
)

// Reasons of events.
const (
	EventKicked         = "Kicked"
	EventKickSucceeded  = "KickSucceeded"
	EventKickNotNeeded  = "KickNotRequired"
	EventKickWaiting    = "KickWaiting"
	EventKickDelayed    = "KickDelayed"
	EventKickFailed     = "KickFailed"
	EventKickBlocked    = "KickBlocked"
	EventPodsCrashing   = "PodsCrashing"
	EventStampRemoved   = "StampRemoved"
	EventSourceFlapping = "SourceFlapping"
	eventNotification   = "NotificationMoved"
	eventPolicy         = "PolicyMoved"
	actionNotify        = "Notify"
	actionRestart       = "Restart"
	actionEvaluate      = "Evaluate"
	maxSourcesInMessage = 4
)

// Events emits Kubernetes events. Restarts, their results and long waits appear on the workload, and each wait on the request.
type Events struct {
	Recorder events.EventRecorder
}

// maxNote is the API server's limit for a note, in bytes. The message of a condition can reach it, for example by quoting a refusal.
const maxNote = 1024

// note joins the parts of a note by colons, and cuts it if it is too long.
func note(parts ...string) string { return words.Cut(strings.Join(parts, ": "), maxNote) }

// Kicked says that the stamp was written, and why.
func (e *Events) Kicked(workload runtime.Object, request *v1alpha1.KickRequest) {
	status := &request.Status
	record := &v1alpha1.RestartRecord{Sources: status.Causes, SourcesOmitted: status.CausesOmitted}
	switch {
	case status.CurrentRollout != nil && status.CurrentRollout.Draft != nil:
		record = status.CurrentRollout.Draft
	case len(status.History) > 0:
		record = &status.History[0]
	}
	e.Recorder.Eventf(workload, request, corev1.EventTypeNormal, EventKicked, actionRestart,
		"%s", note("restarting because of "+Why(record)))
}

// severityOf follows the condition Stalled: Warning where a person has to act, Normal otherwise.
func severityOf(stalled bool) string {
	if stalled {
		return corev1.EventTypeWarning
	}
	return corev1.EventTypeNormal
}

// Transitioned says what a stored status changed, if it is worth an event.
func (e *Events) Transitioned(workload runtime.Object, request *v1alpha1.KickRequest, reason, message string, stalled bool) {
	severity := severityOf(stalled)
	switch phase := request.Status.Phase; {
	case phase == v1alpha1.PhaseSucceeded:
		e.Recorder.Eventf(workload, request, severity, EventKickSucceeded, actionRestart, "%s", note(message))
	case reason == v1alpha1.ReasonStampRemoved:
		e.Recorder.Eventf(workload, request, severity, EventStampRemoved, actionRestart, "%s", note(message))
	case phase == v1alpha1.PhaseFailed:
		e.Recorder.Eventf(workload, request, severity, EventKickFailed, actionRestart, "%s", note(reason, message))
	case phase == v1alpha1.PhaseNoLongerRequired:
		e.Recorder.Eventf(request, workload, severity, EventKickNotNeeded, actionEvaluate, "%s", note(reason, message))
	case reason == v1alpha1.ReasonRestartLoop, reason == v1alpha1.ReasonPodsDisagree,
		reason == v1alpha1.ReasonReleaseFailed, reason == v1alpha1.ReasonRolloutBlocked:
		e.Recorder.Eventf(workload, request, severity, EventKickBlocked, actionEvaluate, "%s", note(reason, message))
	case reason == v1alpha1.ReasonPodsCrashing:
		e.Recorder.Eventf(workload, request, severity, EventPodsCrashing, actionRestart, "%s", note(message))
	case stalled:
		e.Recorder.Eventf(request, workload, severity, EventKickBlocked, actionEvaluate, "%s", note(reason, message))
	default:
		e.Recorder.Eventf(request, workload, severity, EventKickWaiting, actionEvaluate, "%s", note(reason, message))
	}
}

// Delayed says why the restart of a workload waits long, and until when.
func (e *Events) Delayed(workload runtime.Object, request *v1alpha1.KickRequest) {
	status, end := &request.Status, "with no fixed end"
	if gate := status.Gate; gate != nil && gate.RequeueAt+gate.EndsAt != "" {
		end = "until " + cmp.Or(gate.RequeueAt, gate.EndsAt)
		if gate.Reason == v1alpha1.ReasonMinInterval { // A grown interval ends early once the sources stop changing.
			end += " at the latest"
		}
	}
	severity, ready := severityOf(meta.IsStatusConditionTrue(status.Conditions, v1alpha1.ConditionStalled)), status.Ready()
	target := strings.ToLower(string(request.Spec.TargetRef.Kind)) + "/" + request.Spec.TargetRef.Name
	advice := fmt.Sprintf("; see kubectl kick explain -n %s %s", request.Namespace, target)
	e.Recorder.Eventf(workload, request, severity, EventKickDelayed, actionEvaluate, "%s", note(
		fmt.Sprintf("the restart because of %s waits %s", sourceList(status.Causes, status.CausesOmitted), end),
		ready.Reason, ready.Message+advice))
}

// DryRun says what would have been restarted, and because of which changes.
func (e *Events) DryRun(workload runtime.Object, request *v1alpha1.KickRequest) {
	e.Recorder.Eventf(request, workload, corev1.EventTypeNormal, EventKickWaiting, actionEvaluate,
		"%s", note(v1alpha1.ReasonDryRun, "would restart because of "+sourceList(request.Status.Causes, request.Status.CausesOmitted)))
}

// NotificationMoved says that messages get through, or why they do not.
func (e *Events) NotificationMoved(notification runtime.Object, reason, message string, stalled bool) {
	e.Recorder.Eventf(notification, nil, severityOf(stalled), eventNotification, actionNotify, "%s", note(reason, message))
}

// PolicyMoved says that a policy is in force, or why it is not.
func (e *Events) PolicyMoved(policy runtime.Object, reason, message string, stalled bool) {
	e.Recorder.Eventf(policy, nil, severityOf(stalled), eventPolicy, actionEvaluate, "%s", note(reason, message))
}

// SourceFlapping says that the minimum interval has grown, and who writes the sources that keep changing.
func (e *Events) SourceFlapping(workload runtime.Object, request *v1alpha1.KickRequest, writers string) {
	e.Recorder.Eventf(workload, request, corev1.EventTypeWarning, EventSourceFlapping, actionEvaluate,
		"%s", note("sources change more often than the minimum interval, so KICK waits longer between restarts; "+
			"they are written by "+writers))
}

// sourceList names sources by kind and name.
func sourceList(causes []v1alpha1.SourceChange, omitted int32) string {
	var names []string
	for _, cause := range causes {
		names = append(names, fmt.Sprintf("%s %s", cause.Kind, cause.Name))
	}
	return words.First(maxSourcesInMessage, names, int(omitted))
}
