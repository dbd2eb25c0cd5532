// Package timeline puts changes, waits, restarts and rollouts of workloads on one axis: from requests, which keep the last
// ten restarts, and from events, which keep about the last hour.
package timeline

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/report"
)

// Kind of an item.
type Kind string

// The kinds. Wait and Rollout have a duration; the others are instants.
const (
	Change  Kind = "change"
	Wait    Kind = "wait"
	Restart Kind = "restart"
	Rollout Kind = "rollout"
	Done    Kind = "done"
	Failed  Kind = "failed"
	Opens   Kind = "opens"
)

// Item is something on a lane.
type Item struct {
	Kind Kind      `json:"kind"`
	From time.Time `json:"from"`
	// To is the end of the item, nil for an instant. Ongoing is true if the item has not ended yet.
	To      *time.Time `json:"to,omitempty"`
	Ongoing bool       `json:"going,omitempty"`
	Text    string     `json:"text"`

	// reason names a wait or a failure in the drawing, such as OutsideSchedule.
	reason string
	// caption names a change, the restart of a canary or an ongoing soak in the drawing.
	caption string
	// passedAsCanary is true for the rollout of a canary that has succeeded, and therefore ended with a soak.
	passedAsCanary bool
}

// Lane holds the items of one workload, sorted by time.
type Lane struct {
	Namespace string `json:"namespace"`
	Workload  string `json:"workload"`
	Items     []Item `json:"items"`

	// canary is true if the last restart was that of a canary. soak is the soak time, zero if it is unknown.
	canary bool
	soak   time.Duration
}

// Timeline of some workloads.
type Timeline struct {
	From  time.Time `json:"from"`
	Now   time.Time `json:"now"`
	Lanes []Lane    `json:"lanes"`

	// zone is the time zone of the drawing and the page, nil for UTC.
	zone *time.Location
}

// timestampTolerance is how far the timestamps of the same thing may differ between a request and an event.
const timestampTolerance = 10 * time.Second

// Of makes the timeline of requests and events since a time.
func Of(requests []v1alpha1.KickRequest, events []corev1.Event, from, now time.Time) Timeline {
	t := Timeline{From: from, Now: now, Lanes: []Lane{}}
	index := indexEvents(events)
	for i := range requests {
		r := &requests[i]
		lane := Lane{
			Namespace: r.Namespace, Workload: strings.ToLower(string(r.Spec.TargetRef.Kind)) + "/" + r.Spec.TargetRef.Name,
		}
		lane.addChanges(&r.Status)
		lane.addEvents(index.of(r), now)
		lane.addStatus(r, now)
		lane.closeEndedItems(&r.Status)
		lane.addHistory(r.Status.History, now)
		lane.markCanary(&r.Status)
		lane.describeOngoing(&r.Status)
		lane.Items = slices.DeleteFunc(lane.Items, func(item Item) bool {
			endedBefore := item.To == nil || item.To.Before(from)
			return item.From.Before(from) && !item.Ongoing && endedBefore
		})
		slices.SortStableFunc(lane.Items, func(a, b Item) int { return a.From.Compare(b.From) })
		if len(lane.Items) > 0 {
			t.Lanes = append(t.Lanes, lane)
		}
	}
	slices.SortFunc(t.Lanes, func(a, b Lane) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Workload, b.Workload))
	})
	return t
}

// eventIndex has the events by the UID of the object that they regard.
type eventIndex map[types.UID][]*corev1.Event

func indexEvents(events []corev1.Event) eventIndex {
	index := eventIndex{}
	for i := range events {
		uid := events[i].InvolvedObject.UID
		index[uid] = append(index[uid], &events[i])
	}
	return index
}

// of finds the events that regard a request or its workload, in order.
func (index eventIndex) of(r *v1alpha1.KickRequest) []*corev1.Event {
	found := slices.Concat(index[r.UID], index[r.Spec.TargetRef.UID])
	found = slices.DeleteFunc(found, func(event *corev1.Event) bool { return event.Namespace != r.Namespace })
	slices.SortStableFunc(found, func(a, b *corev1.Event) int { return eventTime(a).Compare(eventTime(b)) })
	return found
}

func eventTime(event *corev1.Event) time.Time {
	if !event.EventTime.IsZero() {
		return event.EventTime.Time
	}
	return event.CreationTimestamp.Time
}

// kindOfEvent has the reasons of KICK's events. The timeline ignores events of the workload controllers.
var kindOfEvent = map[string]Kind{
	report.EventKickWaiting: Wait, report.EventKickBlocked: Wait,
	report.EventKicked:        Restart,
	report.EventKickSucceeded: Done, report.EventKickNotNeeded: Done,
	report.EventKickFailed: Failed, report.EventStampRemoved: Failed,
}

// addEvents adds an item for each event. Each event also ends the wait or rollout before it.
func (l *Lane) addEvents(events []*corev1.Event, now time.Time) {
	for _, event := range events {
		item := Item{Kind: kindOfEvent[event.Reason], From: eventTime(event), Text: event.Message, reason: report.RequestReasonIn(event)}
		if item.Kind == "" {
			continue
		}
		if last := len(l.Items) - 1; last >= 0 && l.Items[last].Ongoing {
			l.Items[last].To = &item.From
			l.Items[last].Ongoing = false
		}
		if item.Kind == Wait {
			item.To = &now
			item.Ongoing = true
		}
		l.Items = append(l.Items, item)
		if item.Kind == Restart {
			l.Items = append(l.Items, ongoingRollout(item.From, now))
		}
	}
}

// ongoingRollout is a rollout that has not ended.
func ongoingRollout(from, now time.Time) Item {
	return Item{Kind: Rollout, From: from, To: &now, Ongoing: true, Text: "replacing the Pods"}
}

// addStatus adds the items that the request shows and the events lack.
func (l *Lane) addStatus(r *v1alpha1.KickRequest, now time.Time) {
	status := &r.Status
	if restartRecord := status.CurrentRollout; restartRecord != nil && restartRecord.Draft == nil && len(status.History) == 0 {
		l.addCurrentRestart(status, restartRecord, now) // An older version of KICK kept only this restart.
	}
	if meta.FindStatusCondition(status.Conditions, v1alpha1.ConditionReady) == nil {
		return
	}
	if status.Phase.Terminal() && status.CompletedAt != nil {
		l.addCompletion(status)
	}
	if status.Phase.Waiting() {
		l.addWait(status, now)
	}
}

// addChanges begins a lane with the changes that the request knows, each once.
func (l *Lane) addChanges(status *v1alpha1.KickRequestStatus) {
	all := slices.Concat(status.Causes, pastCauses(status))
	if status.CurrentRollout != nil {
		all = append(all, status.CurrentRollout.Covers...)
	}
	for i, change := range all {
		same := func(other v1alpha1.SourceChange) bool { // Requests do not always keep the keys.
			return other.Kind == change.Kind && other.Name == change.Name && other.ChangedAt.Equal(&change.ChangedAt)
		}
		if slices.ContainsFunc(all[:i], same) {
			continue
		}
		name := textutil.ObjectName(change.Kind, change.Name)
		item := Item{Kind: Change, From: change.ChangedAt.Time, Text: name, caption: name}
		if change.Kind == v1alpha1.Manual {
			item.caption = "manual restart by " + change.Name
			item.Text = "manual restart requested by " + change.Name
		}
		if len(change.Keys) > 0 {
			item.Text += " (" + strings.Join(change.Keys, ", ") + ")"
		}
		l.Items = append(l.Items, item)
	}
}

// withStateOf gives an item the reason and the message of a request.
func (i Item) withStateOf(status *v1alpha1.KickRequestStatus) Item {
	ready := status.Ready()
	i.reason = ready.Reason
	i.Text = ready.Reason + ": " + ready.Message
	return i
}

func (l *Lane) has(kind Kind, at time.Time) bool {
	return slices.ContainsFunc(l.Items, func(item Item) bool {
		return item.Kind == kind && item.From.Sub(at).Abs() < timestampTolerance
	})
}

// markCanary adds to the text of the last restart that the workload was a canary.
func (l *Lane) markCanary(status *v1alpha1.KickRequestStatus) {
	restartRecord := status.CurrentRollout
	if restartRecord == nil || !restartRecord.Issued || restartRecord.Canary == "" {
		return
	}
	l.canary = true
	succeeded := len(status.History) > 0 && status.History[0].Result == v1alpha1.ReasonSucceeded
	for i := range slices.Backward(l.Items) {
		item := &l.Items[i]
		item.passedAsCanary = item.Kind == Rollout && succeeded && status.History[0].Served
		if item.Kind == Restart {
			item.Text += "; this workload " + restartRecord.Canary
			item.caption = "canary"
			return
		}
	}
}

// describeOngoing gives the ongoing item the message of the request in the cases that no event describes: a soak, and a canary in another
// namespace.
func (l *Lane) describeOngoing(status *v1alpha1.KickRequestStatus) {
	ready := status.Ready()
	canaryInOtherNamespace := status.Gate != nil && status.Gate.CanaryUID != ""
	useStatusMessage := canaryInOtherNamespace || ready.Reason == v1alpha1.ReasonSoaking
	if i := slices.IndexFunc(l.Items, func(item Item) bool { return item.Ongoing }); i >= 0 && useStatusMessage {
		l.Items[i] = l.Items[i].withStateOf(status)
		if ready.Reason == v1alpha1.ReasonSoaking {
			l.Items[i].caption = "soaking now"
		}
	}
}

func (l *Lane) addCurrentRestart(status *v1alpha1.KickRequestStatus, restartRecord *v1alpha1.Rollout, now time.Time) {
	at, err := time.Parse(time.RFC3339Nano, restartRecord.Stamp)
	if err != nil || l.has(Restart, at) {
		return
	}
	restart := Item{Kind: Restart, From: at, Text: "KICK set the restartedAt annotation"}
	if restartRecord.WaitedFor != "" {
		restart.Text += " after a wait (" + restartRecord.WaitedFor + ")"
	}
	l.Items = append(l.Items, restart)
	rollout := Item{Kind: Rollout, From: at, Text: "replacing the Pods"}
	switch {
	case restartRecord.ReplacedAt != nil:
		rollout.To = &restartRecord.ReplacedAt.Time
	case status.Phase.Terminal() && status.CompletedAt != nil:
		rollout.To = &status.CompletedAt.Time
	case requeststatus.Restarting(status):
		rollout = ongoingRollout(at, now)
	default:
		return // The request does not record when the rollout ended.
	}
	l.Items = append(l.Items, rollout)
}

func (l *Lane) addCompletion(status *v1alpha1.KickRequestStatus) {
	kind := Done
	if status.Phase == v1alpha1.PhaseFailed {
		kind = Failed
	}
	if !l.has(kind, status.CompletedAt.Time) {
		l.Items = append(l.Items, Item{Kind: kind, From: status.CompletedAt.Time}.withStateOf(status))
	}
}

// closeEndedItems closes the items that are over according to the request. Their closing event may have been lost.
func (l *Lane) closeEndedItems(status *v1alpha1.KickRequestStatus) {
	var ends []time.Time // of waits and rollouts
	if restartRecord := status.CurrentRollout; restartRecord != nil {
		ends = append(ends, requeststatus.ParseRFC3339(restartRecord.Stamp))
		if restartRecord.ReplacedAt != nil {
			ends = append(ends, restartRecord.ReplacedAt.Time)
		}
	}
	if status.CompletedAt != nil {
		ends = append(ends, status.CompletedAt.Time)
	}
	notReplaced := status.CurrentRollout == nil || status.CurrentRollout.ReplacedAt == nil
	replacing := requeststatus.Restarting(status) && notReplaced
	for i := range l.Items {
		item := &l.Items[i]
		stillWaiting := item.Kind == Wait && status.Phase.Waiting()
		stillReplacing := item.Kind == Rollout && replacing
		if !item.Ongoing || stillWaiting || stillReplacing {
			continue
		}
		// The end is unknown, unless one of the recorded ends fits.
		item.Ongoing = false
		item.To = &item.From
		if fits := slices.IndexFunc(ends, item.From.Add(timestampTolerance).Before); fits >= 0 {
			item.To = &ends[fits]
		}
	}
}

func (l *Lane) addWait(status *v1alpha1.KickRequestStatus, now time.Time) {
	waits := slices.ContainsFunc(l.Items, func(item Item) bool { return item.Kind == Wait && item.Ongoing })
	if !waits {
		l.Items = append(l.Items, Item{Kind: Wait, From: status.OpenSince(), To: &now, Ongoing: true}.withStateOf(status))
	}
	if status.Gate == nil {
		return
	}
	if opens, err := time.Parse(time.RFC3339, status.Gate.RequeueAt); err == nil && opens.After(now) {
		l.Items = append(l.Items, Item{Kind: Opens, From: opens, Text: fmt.Sprintf("the schedule opens at %s", status.Gate.RequeueAt)})
	}
}
