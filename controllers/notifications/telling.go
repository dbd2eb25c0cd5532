package notifications

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/report"
)

// telling is one look at what a notification has to tell.
type telling struct {
	*Controller
	notification *v1alpha1.KickNotification
	state        *tellingState

	now      time.Time
	requests map[types.UID]*v1alpha1.KickRequest
	// untold are the events that are left, in order, and about which request each of them is.
	untold []notify.Event
	owners map[string]*v1alpha1.KickRequest
	// dueAt is when a request that is open will have waited too long, zero for none.
	dueAt time.Time
}

// gather finds what has not been told yet, from the requests, from what is recorded on them, and from what was seen of them.
func (t *telling) gather(ctx context.Context) error {
	t.now = t.Now()
	var list v1alpha1.KickRequestList
	if err := t.Client.List(ctx, &list, client.InNamespace(t.notification.Namespace)); err != nil {
		return fmt.Errorf("list the requests of notification %s: %w", client.ObjectKeyFromObject(t.notification), err)
	}
	t.requests = make(map[types.UID]*v1alpha1.KickRequest, len(list.Items))
	for i := range list.Items {
		t.requests[list.Items[i].UID] = &list.Items[i]
	}
	t.state.prune(t.requests, t.notification.Name)
	t.owners = map[string]*v1alpha1.KickRequest{}
	var events []notify.Event
	for _, request := range t.requests {
		for _, event := range t.about(request) {
			t.owners[event.ID] = request
			events = append(events, event)
		}
	}
	t.untold = notify.InOrder(events)
	t.state.refusals.Retain(t.untold)
	return nil
}

// about lists what is untold of one request.
func (t *telling) about(request *v1alpha1.KickRequest) []notify.Event {
	record := t.state.record(request, t.notification.Name)
	events := slices.Clone(record.Pending)
	fresh := t.state.seenOf(request.UID)
	if end := notify.End(request); end != nil {
		fresh = append(fresh, *end)
	}
	for _, end := range fresh {
		if t.asked(end.Type) && !end.Time.Time.Before(t.notification.CreationTimestamp.Time) && record.Untold(end) {
			events = append(events, end)
			continue
		}
		t.state.unsee(end.ID) // After the next end of its type it would look untold.
	}
	if !t.asked(v1alpha1.NotifyWaitingTooLong) {
		return events
	}
	waiting, dueAt := notify.Waiting(request, t.threshold(), t.now)
	if waiting != nil && record.Untold(*waiting) {
		events = append(events, *waiting)
	}
	if !dueAt.IsZero() && (t.dueAt.IsZero() || dueAt.Before(t.dueAt)) {
		t.dueAt = dueAt
	}
	return events
}

func (t *telling) asked(kind v1alpha1.NotificationEvent) bool {
	return slices.Contains(t.notification.Spec.Events, kind)
}

// defaultThreshold is that of the CRD.
const defaultThreshold = time.Hour

func (t *telling) threshold() time.Duration {
	if t.notification.Spec.WaitingThreshold == nil {
		return defaultThreshold
	}
	return t.notification.Spec.WaitingThreshold.Duration
}

// tell sends the next message, if the receiver is free, and keeps the others.
func (t *telling) tell(ctx context.Context, endpoint notify.Endpoint) (verdict, error) {
	if err := t.flush(ctx); err != nil {
		return t.verdict(), err
	}
	if err := t.discard(ctx); err != nil {
		return t.verdict(), err
	}
	var err error
	if endpoint.URL != nil && t.due() && t.state.receiver.take(t.now) {
		err = t.send(ctx, endpoint)
	}
	return t.verdict(), errors.Join(err, t.keep(ctx))
}

// discard gives up what is no longer worth telling, whatever the receiver does.
func (t *telling) discard(ctx context.Context) error {
	for _, event := range slices.Clone(t.untold) {
		if t.asked(event.Type) && (!event.Expired(t.now) || t.lasts(event)) {
			continue
		}
		if err := t.giveUp(ctx, event, "it is too old, or no longer asked for"); err != nil {
			return err
		}
	}
	return nil
}

// lasts tells whether an event is about a wait that has not ended, which is worth telling however long ago it became too long.
func (t *telling) lasts(event notify.Event) bool {
	waiting, _ := notify.Waiting(t.owners[event.ID], 0, t.now) // The threshold may be another one by now.
	return waiting != nil && waiting.ID == event.ID
}

// due tells whether there is a message whose turn it is.
func (t *telling) due() bool {
	at, found := t.nextAt()
	return found && !t.now.Before(at)
}

// nextAt is when the next message is to go out. It reports false if there is none, or nowhere to send it to.
func (t *telling) nextAt() (time.Time, bool) {
	receiver := t.state.receiver.shown()
	if len(t.untold) == 0 || t.state.fault != nil || receiver.Gone {
		return time.Time{}, false
	}
	_, at := t.state.refusals.Next(t.untold)
	if free := receiver.Free(); free.After(at) {
		return free, true
	}
	return at, true
}

// send makes one attempt to deliver the message whose turn it is.
func (t *telling) send(ctx context.Context, endpoint notify.Endpoint) error {
	next, _ := t.state.refusals.Next(t.untold)
	event, format := t.untold[next], t.notification.Spec.Format
	message, err := notify.Compose(event, format)
	if err != nil {
		return err
	}
	outcome := t.sender.Send(ctx, endpoint, message)
	if ctx.Err() != nil && !outcome.Delivered() {
		return ctx.Err() // The manager ends; the next one sends it.
	}
	now := t.Now()
	t.state.receiver.answered(outcome, now)
	log := t.log(ctx, event)
	if outcome.Delivered() {
		t.Metrics.Notified(format, report.MessageDelivered)
		log.Info("sent a message")
		t.state.refusals.Taken()
		err := t.settle(ctx, event)
		t.state.failure = t.state.refusals.Failure(t.untold)
		return err
	}
	t.state.failure = outcome.Failure
	if (outcome.Answer == notify.Refused || outcome.Answer == notify.Faulty) && t.state.refusals.Add(event.ID, outcome, now) {
		return t.giveUp(ctx, event, outcome.Failure)
	}
	t.Metrics.Notified(format, report.MessageFailed)
	log.Info("could not send a message; will be tried again", "reason", outcome.Failure)
	return nil
}

// recheck is the time until the next look, zero for none. That is also in a pause after a failure: what has waited too long by then
// is kept, and may have ended at the next attempt.
func (t *telling) recheck() time.Duration {
	next := t.dueAt
	if at, found := t.nextAt(); found && (next.IsZero() || at.Before(next)) {
		next = at // In the past if it was another's turn.
	}
	if next.IsZero() {
		return 0
	}
	return max(next.Sub(t.Now()), time.Millisecond)
}

// left is how many events are still to be told.
func (t *telling) left() int { return len(t.untold) }

func (t *telling) giveUp(ctx context.Context, event notify.Event, reason string) error {
	t.Metrics.Notified(t.notification.Spec.Format, report.MessageDropped)
	t.log(ctx, event).Info("gave a message up", "reason", reason)
	return t.settle(ctx, event)
}
