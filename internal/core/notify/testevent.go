package notify

import (
	"crypto/sha256"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// typeTest is the type of a test message. No notification has to subscribe to it.
const typeTest v1alpha1.NotificationEvent = "Test"

// NewTestEvent returns the event of the test message that a notification asks for. The id holds only a digest of the annotation, because
// the annotation is free text and the id goes into a header.
func NewTestEvent(notification *v1alpha1.KickNotification, now time.Time) Event {
	digest := sha256.Sum256([]byte(notification.Annotations[v1alpha1.NotificationTestAnnotation]))
	return Event{
		ID:           fmt.Sprintf("%s-%s-%x", notification.UID, typeTest, digest[:8]),
		Type:         typeTest,
		Time:         metav1.NewMicroTime(now),
		Namespace:    notification.Namespace,
		Notification: notification.Name,
		Message: fmt.Sprintf("This is a test of KickNotification %s in namespace %s. Nothing was restarted.",
			notification.Name, notification.Namespace),
	}
}

// NextTestSendAt is when a test message may be sent. It skips the backoff, because users test right after they fix a receiver.
func (r Receiver) NextTestSendAt() time.Time {
	r.failures = 0
	return r.NextSendAt()
}
