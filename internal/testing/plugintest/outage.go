package plugintest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/url"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

var (
	errRefused   = &url.Error{Op: "Get", Err: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}}
	errForbidden = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
	errExpired   = apierrors.NewResourceExpired("too old resource version")
)

// failingClient is a client whose reads return the error that failure gives for the time since the client was created. Its watches close at
// once.
func failingClient(failure func(time.Duration) error, objects ...client.Object) client.WithWatch {
	startedAt := time.Now()
	cluster := fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(objects...).WithReturnManagedFields().Build()
	return interceptor.NewClient(cluster, interceptor.Funcs{
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
			if err := failure(time.Since(startedAt)); err != nil {
				return err
			}
			return c.Get(ctx, key, object, options...)
		},
		List: func(ctx context.Context, c client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
			if err := failure(time.Since(startedAt)); err != nil {
				return err
			}
			return c.List(ctx, list, options...)
		},
		Watch: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
			return watch.NewEmptyWatch(), failure(time.Since(startedAt))
		},
	})
}

// apiServerRestart is an API server that is down for a minute, and then denies every request for some seconds.
func apiServerRestart(down error) func(time.Duration) error {
	return func(at time.Duration) error {
		switch {
		case at < time.Second/2 || at > 65*time.Second:
			return nil
		case at < time.Minute:
			return down
		default:
			return errForbidden
		}
	}
}

// ExpiringWatchClient is a client whose first watch misses the changes of duringWatch, and then ends with 410 Gone.
func ExpiringWatchClient(inStream bool, duringWatch func(client.Client) error, objects ...client.Object) client.WithWatch {
	watches := 0
	return interceptor.NewClient(fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(objects...).Build(), interceptor.Funcs{
		Watch: func(_ context.Context, c client.WithWatch, _ client.ObjectList, _ ...client.ListOption) (watch.Interface, error) {
			changes := watch.NewFakeWithOptions(watch.FakeOptions{ChannelSize: 1})
			watches++
			if watches > 1 {
				return changes, nil
			}
			if err := duringWatch(c); err != nil || !inStream {
				return nil, cmp.Or(err, error(errExpired))
			}
			changes.Error(&errExpired.ErrStatus)
			return changes, nil
		},
	})
}

// CheckOutages checks that a wait survives each kind of outage of the API server, and ends when the user loses a permission. The
// wait must return an error with "timed out" if it lasts until its timeout. objects returns a cluster in which the wait never ends.
func CheckOutages(t *testing.T, wait func(context.Context, *session.Session) error, objects func() []client.Object) {
	t.Helper()
	for name, c := range map[string]struct {
		failure  func(time.Duration) error
		timesOut bool
		warnings int
	}{
		"connection refused":   {apiServerRestart(errRefused), true, 1},
		"a truncated response": {apiServerRestart(&url.Error{Op: "Get", Err: io.EOF}), true, 1},
		"503":                  {apiServerRestart(apierrors.NewServiceUnavailable("shutting down")), true, 1},
		"permanently down":     {func(at time.Duration) error { return apiServerRestart(errRefused)(min(at, time.Second)) }, true, 1},
		"a lost permission":    {apiServerRestart(errForbidden), false, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 70*time.Second)
				defer cancel()
				var stderr bytes.Buffer
				err := wait(ctx, NewSession(failingClient(c.failure, objects()...), time.Unix(1000, 0), io.Discard, &stderr))
				if err == nil || strings.Contains(err.Error(), "timed out") != c.timesOut {
					t.Errorf("the wait ends with %v", err)
				}
				if got := strings.Count(stderr.String(), "The API server is unavailable"); got != c.warnings {
					t.Errorf("standard error:\n%s", &stderr)
				}
			})
		})
	}
}
