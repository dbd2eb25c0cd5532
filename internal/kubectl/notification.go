package kubectl

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

const (
	testPollInterval   = 250 * time.Millisecond
	testCleanupTimeout = 5 * time.Second
)

func newTestNotification(p *plugin) *cobra.Command {
	var timeout time.Duration
	var format string
	cmd := &cobra.Command{
		Use:   "test-notification KICKNOTIFICATION",
		Short: "Send a test message through a KickNotification",
		Long: "Asks KICK to send one test message in the same way as a real message, and shows the result. You need the permission to\n" +
			"get and patch the KickNotification, but not to read its Secret. It exits with 1 unless the receiver accepts the message.",
		Example: "  kubectl kick test-notification team-chat -n shop",
		Args:    cobra.ExactArgs(1),
		RunE: p.withSession(func(ctx context.Context, s *session.Session, arguments []string) error {
			if timeout <= 0 {
				return errors.New("--timeout must be greater than zero, such as 30s")
			}
			name := path.Base(arguments[0]) // kubectl get -o name prints KIND/NAME.
			result, err := testNotification(ctx, s, name, timeout)
			if err != nil {
				return fmt.Errorf("test the notification %s in namespace %s: %w", name, s.Namespace, err)
			}
			if isEncoded(format) {
				if err := write(s.Out, format, result, nil); err != nil {
					return err
				}
			}
			if !result.Delivered {
				return fmt.Errorf("kicknotification/%s: the test message was not delivered: %s", name, text.OneLine(result.Failure))
			}
			progressSession(s, format).PrintLine("kicknotification/%s: the receiver accepted the test message", name)
			return nil
		}),
	}
	durationFlag(cmd, &timeout, "timeout", time.Minute, "How long to wait for the result")
	formatFlag(cmd, &format, formatText, formatJSON, formatYAML)
	return cmd
}

// testNotification asks for a test message and waits for the result.
func testNotification(ctx context.Context, s *session.Session, name string, timeout time.Duration) (*v1alpha1.NotificationTest, error) {
	id := rand.Text()
	key := types.NamespacedName{Namespace: s.Namespace, Name: name}
	notification := &v1alpha1.KickNotification{Namespace: key.Namespace, Name: key.Name}
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`, v1alpha1.NotificationTestAnnotation, id)
	if err := s.Client.Patch(ctx, notification, client.RawPatch(types.MergePatchType, patch)); err != nil {
		return nil, err
	}
	defer removeTestAnnotation(ctx, s.Cluster, notification, id)
	var result *v1alpha1.NotificationTest
	reported := func(ctx context.Context) (bool, error) {
		var existing v1alpha1.KickNotification
		if err := s.Client.Get(ctx, key, &existing); err != nil {
			return false, err
		}
		result = existing.Status.LastTest
		if result != nil && result.ID == id {
			return true, nil
		}
		if existing.Annotations[v1alpha1.NotificationTestAnnotation] != id {
			return false, errors.New("another update of the KickNotification replaced this test; try again")
		}
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	err := wait.PollUntilContextCancel(ctx, testPollInterval, false, func(ctx context.Context) (bool, error) {
		return session.RetryWhileUnavailable(ctx, s.Console, reported)
	})
	if err != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return nil, fmt.Errorf("KICK reported no result within %s; `kubectl kick doctor` shows KICK's health and version", timeout)
	}
	return result, err
}

// removeTestAnnotation removes the annotation, unless a later test has replaced it. A manager that is down now then does not send the test
// message when it is back.
func removeTestAnnotation(ctx context.Context, cluster *connection.Cluster, notification *v1alpha1.KickNotification, id string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), testCleanupTimeout)
	defer cancel()
	pointer := "/metadata/annotations/" + strings.ReplaceAll(v1alpha1.NotificationTestAnnotation, "/", "~1")
	patch := fmt.Appendf(nil, `[{"op":"test","path":%[1]q,"value":%[2]q},{"op":"remove","path":%[1]q}]`, pointer, id)
	// A leftover annotation causes one message at most.
	_ = cluster.Client.Patch(ctx, notification, client.RawPatch(types.JSONPatchType, patch))
}
