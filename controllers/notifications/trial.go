package notifications

import (
	"cmp"
	"context"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/core/notify"
)

// trialID identifies the test message that a notification asks for. It is empty for none.
func trialID(notification client.Object) string {
	return notification.GetAnnotations()[v1alpha1.NotificationTestAnnotation]
}

func respecifiedOrTried(before, after client.Object) bool {
	return queue.Respecified(before, after) || trialID(before) != trialID(after)
}

// lastTrial prefers the remembered result, which the cache may not show yet.
func (d *delivery) lastTrial() *v1alpha1.NotificationTest {
	return cmp.Or(d.state.trial, d.notification.Status.LastTest)
}

// trialOpen reports whether a test message is asked for and has no result.
func (d *delivery) trialOpen() bool {
	id, last := trialID(d.notification), d.lastTrial()
	return id != "" && (last == nil || last.ID != id)
}

// try makes the only attempt at a test message. A person waits for the result, so any obstacle but the receiver's pace ends the test.
func (d *delivery) try(ctx context.Context, endpoint notify.Endpoint) error {
	switch receiver := d.state.receiver.current(); {
	case d.state.fault != nil || receiver.Gone:
		d.endTrial(ctx, d.verdict().message)
	case d.now.Before(receiver.Until):
		d.endTrial(ctx, "the receiver has asked KICK to send nothing until "+receiver.Until.UTC().Format(time.RFC3339))
	case d.state.receiver.take(d.now, notify.Receiver.FreeForTrial):
		outcome, err := d.attempt(ctx, endpoint, notify.Trial(d.notification, d.now))
		if err != nil {
			return err
		}
		d.state.failure = cmp.Or(outcome.Failure, d.state.refusals.Failure(d.unsent))
		d.endTrial(ctx, outcome.Failure)
	}
	return nil
}

func (d *delivery) endTrial(ctx context.Context, failure string) {
	d.state.trial = &v1alpha1.NotificationTest{
		ID: trialID(d.notification), Time: metav1.NewTime(d.now.Truncate(time.Second)), Delivered: failure == "", Failure: failure,
	}
	ctrl.LoggerFrom(ctx).Info("tested a notification", "delivered", d.state.trial.Delivered, "reason", failure)
}
