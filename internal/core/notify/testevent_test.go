package notify_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/testing/golden"
)

func TestATestMessageSaysWhatItIsInEachFormat(t *testing.T) {
	event := notify.NewTestEvent(&v1alpha1.KickNotification{
		Namespace: "shop", Name: "chat", UID: "uid", Annotations: map[string]string{v1alpha1.NotificationTestAnnotation: "two\nlines"}}, time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC))
	var bodies strings.Builder
	for _, format := range []v1alpha1.NotificationFormat{
		v1alpha1.FormatJSON, v1alpha1.FormatCloudEvents, v1alpha1.FormatSlack, v1alpha1.FormatTeams,
	} {
		message, err := notify.Encode(event, format)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&bodies, "%s\n", message.Body)
	}
	golden.Compare(t, "test-message", bodies.String())
}
