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
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/report"
)

// delivery is one reconcile of a notification.
type delivery struct {
	*Controller
	notification *v1alpha1.KickNotification
	state        *state

	now      time.Time
	requests map[types.UID]*v1alpha1.KickRequest
	// unsent holds the remaining events in order. owners maps their ids to their requests.
	unsent []notify.Event
	owners map[string]*v1alpha1.KickRequest
	// dueAt is when the next open request reaches the waiting threshold, zero for none.
	dueAt time.Time
}

// collectUnsent collects the unsent events from the status of the requests, from their records, and from the completions that the watch
// reported.
func (d *delivery) collectUnsent(ctx context.Context) error {
	d.now = d.Now()
	var list v1alpha1.KickRequestList
	if err := d.Client.List(ctx, &list, client.InNamespace(d.notification.Namespace)); err != nil {
		return fmt.Errorf("list the requests of notification %s: %w", client.ObjectKeyFromObject(d.notification), err)
	}
	d.requests = make(map[types.UID]*v1alpha1.KickRequest, len(list.Items))
	for i := range list.Items {
		d.requests[list.Items[i].UID] = &list.Items[i]
	}
	d.state.prune(d.requests, d.notification.Name)
	d.owners = map[string]*v1alpha1.KickRequest{}
	var events []notify.Event
	for _, request := range d.requests {
		for _, event := range d.unsentOf(request) {
			d.owners[event.ID] = request
			events = append(events, event)
		}
	}
	d.unsent = notify.SortUnique(events)
	d.state.rejections.Retain(d.unsent)
	return nil
}

// unsentOf lists the unsent events of one request.
func (d *delivery) unsentOf(request *v1alpha1.KickRequest) []notify.Event {
	record := d.state.record(request, d.notification.Name)
	events := slices.Clone(record.Pending)
	completions := d.state.completionsOf(request.UID)
	if completed := notify.CompletionEvent(request); completed != nil {
		completions = append(completions, *completed)
	}
	for _, completed := range completions {
		if d.subscribed(completed.Type) && !completed.Time.Time.Before(d.notification.CreationTimestamp.Time) && record.Unsent(completed) {
			events = append(events, completed)
			continue
		}
		d.state.removeCompletion(completed.ID) // Otherwise it would look unsent after the next event of its type.
	}
	if !d.subscribed(v1alpha1.NotifyWaitingTooLong) {
		return events
	}
	waiting, dueAt := notify.WaitingEvent(request, d.threshold(), d.now)
	if waiting != nil && record.Unsent(*waiting) {
		events = append(events, *waiting)
	}
	d.dueAt = timeutil.Earliest(d.dueAt, dueAt)
	return events
}

func (d *delivery) subscribed(eventType v1alpha1.NotificationEvent) bool {
	return slices.Contains(d.notification.Spec.Events, eventType)
}

// defaultThreshold repeats the default of the CRD, for an object that the API server has not defaulted.
const defaultThreshold = time.Hour

func (d *delivery) threshold() time.Duration {
	if d.notification.Spec.WaitingThreshold == nil {
		return defaultThreshold
	}
	return max(d.notification.Spec.WaitingThreshold.Duration, time.Minute) // The CRD cannot add up "20s 20s".
}

// deliver sends the next message if the rate limit of the receiver allows it, and stores the other messages.
func (d *delivery) deliver(ctx context.Context, endpoint notify.Endpoint) (statusResult, error) {
	if err := d.retryWrites(ctx); err != nil {
		return d.result(), err
	}
	if err := d.dropObsolete(ctx); err != nil {
		return d.result(), err
	}
	var err error
	if d.testPending() {
		err = d.sendTest(ctx, endpoint)
	} else if endpoint.URL != nil && d.due() && d.reserve(messagePace) {
		err = d.send(ctx, endpoint)
	}
	return d.result(), errors.Join(err, d.storePending(ctx))
}

// dropObsolete drops the events that are too old or no longer subscribed to.
func (d *delivery) dropObsolete(ctx context.Context) error {
	for _, event := range slices.Clone(d.unsent) {
		expired := event.Expired(d.now) && !d.stillWaiting(event)
		if d.subscribed(event.Type) && !expired {
			continue
		}
		if err := d.drop(ctx, event, "the message is too old, or the KickNotification no longer subscribes to this event"); err != nil {
			return err
		}
	}
	return nil
}

// stillWaiting reports whether the request of a WaitingTooLong event is still waiting. Such an event does not expire.
func (d *delivery) stillWaiting(event notify.Event) bool {
	waiting, _ := notify.WaitingEvent(d.owners[event.ID], 0, d.now) // Zero, because the threshold may have been edited.
	return waiting != nil && waiting.ID == event.ID
}

// due reports whether a message may be sent now.
func (d *delivery) due() bool {
	at, found := d.nextAt()
	return found && !d.now.Before(at)
}

// nextAt returns when the next message may be sent. It returns false if there is no message or no usable receiver.
func (d *delivery) nextAt() (time.Time, bool) {
	if len(d.unsent) == 0 || d.state.configError != nil || d.state.receiver.current().Gone {
		return time.Time{}, false
	}
	_, at := d.state.rejections.Next(d.unsent)
	return timeutil.Latest(at, d.nextSendAt(messagePace)), true
}

// send makes one attempt to deliver the next message.
func (d *delivery) send(ctx context.Context, endpoint notify.Endpoint) error {
	next, _ := d.state.rejections.Next(d.unsent)
	event := d.unsent[next]
	format := d.notification.Spec.Format
	outcome, err := d.attempt(ctx, endpoint, event)
	if err != nil {
		return err
	}
	log := d.log(ctx, event)
	if outcome.Delivered() {
		d.Metrics.RecordNotification(format, report.MessageDelivered)
		log.Info("sent a message")
		d.state.rejections.ResetBackoff()
		err := d.finish(ctx, event)
		d.state.failure = d.state.rejections.Failure(d.unsent)
		return err
	}
	d.state.failure = outcome.Failure
	rejected := outcome.Class == notify.Rejected || outcome.Class == notify.InvalidMessage
	if rejected && d.state.rejections.Add(event.ID, outcome, d.Now()) {
		return d.drop(ctx, event, outcome.Failure)
	}
	d.Metrics.RecordNotification(format, report.MessageFailed)
	log.Info("could not send a message; will retry", "reason", outcome.Failure)
	return nil
}

// attempt posts an event and records the receiver's response.
func (d *delivery) attempt(ctx context.Context, endpoint notify.Endpoint, event notify.Event) (notify.Outcome, error) {
	event.Cluster = d.Options.Cluster
	message, err := notify.Encode(event, d.notification.Spec.Format)
	if err != nil {
		return notify.Outcome{}, err
	}
	outcome := d.sender.Send(ctx, endpoint, message)
	if ctx.Err() != nil && !outcome.Delivered() {
		return outcome, ctx.Err() // KICK is shutting down. The next leader sends the message.
	}
	d.state.receiver.recordOutcome(outcome, d.Now())
	return outcome, nil
}

// requeueAfter returns the time until the next reconcile, zero for none. A waiting threshold also causes a reconcile during a backoff,
// because the request may have finished by the next attempt, and its event has to be stored before then.
func (d *delivery) requeueAfter() time.Duration {
	next := d.dueAt
	if at, found := d.nextAt(); found {
		if next.IsZero() || at.Before(next) {
			next = at // This is in the past if another notification has reserved the receiver first.
		}
	}
	if d.testPending() {
		next = timeutil.Earliest(next, d.nextSendAt(testPace))
	}
	if next.IsZero() {
		return 0
	}
	return max(next.Sub(d.Now()), time.Millisecond)
}

func (d *delivery) drop(ctx context.Context, event notify.Event, reason string) error {
	d.Metrics.RecordNotification(d.notification.Spec.Format, report.MessageDropped)
	d.log(ctx, event).Error(nil, "dropped a message", "reason", reason)
	return d.finish(ctx, event)
}
