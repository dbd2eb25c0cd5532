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
	"github.com/kick-dev/kick/internal/report"
)

// testID identifies the test message that a notification asks for. It is empty for none.
func testID(notification client.Object) string {
	return notification.GetAnnotations()[v1alpha1.NotificationTestAnnotation]
}

func specOrTestIDChanged(before, after client.Object) bool {
	return queue.SpecOrLabelsChanged(before, after) || testID(before) != testID(after)
}

// lastTest prefers the remembered result, which the cache may not show yet.
func (d *delivery) lastTest() *v1alpha1.NotificationTest {
	return cmp.Or(d.state.lastTest, d.notification.Status.LastTest)
}

// testPending reports whether a test message is requested and has no result yet.
func (d *delivery) testPending() bool {
	id := testID(d.notification)
	if id == "" {
		return false
	}
	last := d.lastTest()
	return last == nil || last.ID != id
}

// sendTest makes the only attempt to send a test message. A user is waiting for the result, so every problem except the rate limit of the
// receiver fails the test.
func (d *delivery) sendTest(ctx context.Context, endpoint notify.Endpoint) error {
	switch receiver := d.state.receiver.current(); {
	case d.state.configError != nil || receiver.Gone:
		d.finishTest(ctx, d.result().message)
	case d.now.Before(receiver.PausedUntil):
		d.finishTest(ctx, "the receiver has asked KICK to send nothing until "+receiver.PausedUntil.UTC().Format(time.RFC3339))
	case d.reserve(testPace):
		outcome, err := d.attempt(ctx, endpoint, notify.NewTestEvent(d.notification, d.now))
		if err != nil {
			return err
		}
		d.state.failure = cmp.Or(outcome.Failure, d.state.rejections.Failure(d.unsent))
		d.finishTest(ctx, outcome.Failure)
	}
	return nil
}

func (d *delivery) finishTest(ctx context.Context, failure string) {
	d.state.lastTest = &v1alpha1.NotificationTest{
		ID: testID(d.notification), Time: metav1.NewTime(d.now.Truncate(time.Second)), Delivered: failure == "", Failure: failure,
	}
	report.Log(ctrl.LoggerFrom(ctx), failure != "", "tested a notification", "delivered", d.state.lastTest.Delivered, "reason", failure)
}
