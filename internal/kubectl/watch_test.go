package kubectl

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

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/kubectl/connection"
)

var (
	errRefused   = &url.Error{Op: "Get", Err: &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}}
	errForbidden = apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no role"))
	errExpired   = apierrors.NewResourceExpired("too old resource version")
)

// failingClient is a cluster whose reads fail as told, by the time since its start. Its watches close at once.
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

// apiServerRestart is an API server that is down for a minute, and then refuses everybody for some seconds.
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

func requestOf(name string, phase v1alpha1.Phase) *v1alpha1.KickRequest {
	return &v1alpha1.KickRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "deployment-" + name, UID: types.UID(name), ResourceVersion: "7"},
		Spec:       v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name}},
		Status:     v1alpha1.KickRequestStatus{Phase: phase},
	}
}

// blockedRestartObjects is a namespace in which no wait ends.
func blockedRestartObjects() []client.Object {
	in := func(name string) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID(name), CreationTimestamp: metav1.Unix(100, 0)}
	}
	pods := corev1.PodSpec{Containers: []corev1.Container{{Name: "app", EnvFrom: []corev1.EnvFromSource{
		{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: "db"}}},
	}}}}
	web := &appsv1.Deployment{ObjectMeta: in("web")}
	web.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "web"}}
	web.Spec.Template.Spec = pods
	db := &corev1.Secret{ObjectMeta: in("db")}
	db.ManagedFields = []metav1.ManagedFieldsEntry{{
		Manager: "kubectl", Operation: metav1.ManagedFieldsOperationUpdate, APIVersion: "v1", Time: new(metav1.Unix(200, 0)),
		FieldsType: "FieldsV1", FieldsV1: metav1.NewFieldsV1(`{"f:data":{"f:password":{}}}`),
	}}
	return []client.Object{
		managerDeployment(), web, db, &v1alpha1.KickPolicy{ObjectMeta: in("all")}, &v1alpha1.KickNotification{ObjectMeta: in("chat")},
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop"}},
	}
}

// waits each return an error with "timed out" if they last until their timeout.
var waits = map[string]func(context.Context, *session) error{
	"wait for a workload": func(ctx context.Context, s *session) error {
		return waitForWorkloads(ctx, s, waitOptions{}, []string{"deployment/web"})
	},
	"wait for a source": func(ctx context.Context, s *session) error {
		var options waitOptions
		if err := options.changedSince.Set("1s"); err != nil {
			return err
		}
		return waitForSource(ctx, s, options, []string{"secret/db"})
	},
	"restart --wait": func(ctx context.Context, s *session) error {
		return waitForRestarts(ctx, s, []requestedRestart{{name: "deployment/web", request: requestOf("web", "")}}, 0)
	},
	"status -w": func(ctx context.Context, s *session) error {
		if err := showStatus(ctx, s, statusOptions{watch: true, format: formatText}, nil); err != nil {
			return err
		}
		return errors.New(stopReason(ctx))
	},
	"test-notification": func(ctx context.Context, s *session) error {
		_, err := testNotification(ctx, s, "chat", time.Hour)
		if strings.Contains(err.Error(), "no result within") {
			return errors.New(stopReason(ctx))
		}
		return err
	},
}

func TestEveryWaitSurvivesAnOutageAndEndsAtItsTimeout(t *testing.T) {
	for name, wait := range waits {
		for fieldErr, c := range map[string]struct {
			failure func(time.Duration) error
			lasts   bool
			remarks int
		}{
			"connection refused": {apiServerRestart(errRefused), true, 1},
			"a cut answer":       {apiServerRestart(&url.Error{Op: "Get", Err: io.EOF}), true, 1},
			"503":                {apiServerRestart(apierrors.NewServiceUnavailable("shutting down")), true, 1},
			"down for good":      {func(at time.Duration) error { return apiServerRestart(errRefused)(min(at, time.Second)) }, true, 1},
			"a lost permission":  {apiServerRestart(errForbidden), false, 0},
		} {
			t.Run(name+", "+fieldErr, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					ctx, cancel := context.WithTimeout(t.Context(), 70*time.Second)
					defer cancel()
					var stderr bytes.Buffer
					err := wait(ctx, newTestSession(failingClient(c.failure, blockedRestartObjects()...), time.Unix(1000, 0), io.Discard, &stderr))
					if err == nil || strings.Contains(err.Error(), "timed out") != c.lasts {
						t.Errorf("it ends with %v", err)
					}
					if got := strings.Count(stderr.String(), "The API server is unavailable"); got != c.remarks {
						t.Errorf("it remarks\n%s", &stderr)
					}
				})
			})
		}
	}
}

// expiringWatchClient is a cluster that changes unseen during the first watch, which then ends with 410 Gone.
func expiringWatchClient(inStream bool, duringWatch func(client.Client) error, objects ...client.Object) client.WithWatch {
	watches := 0
	return interceptor.NewClient(fake.NewClientBuilder().WithScheme(connection.Scheme()).WithObjects(objects...).Build(), interceptor.Funcs{
		Watch: func(_ context.Context, c client.WithWatch, _ client.ObjectList, _ ...client.ListOption) (watch.Interface, error) {
			changes := watch.NewFakeWithOptions(watch.FakeOptions{ChannelSize: 1})
			if watches++; watches > 1 {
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

func TestWatchRelistsAfterExpiredResourceVersion(t *testing.T) {
	for _, inStream := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			waiting := v1alpha1.PhaseWaitingForGate
			cluster := expiringWatchClient(inStream, func(c client.Client) error {
				return errors.Join(c.Update(ctx, requestOf("api", v1alpha1.PhaseSucceeded)), c.Delete(ctx, requestOf("web", waiting)))
			}, requestOf("api", waiting), requestOf("web", waiting), requestOf("idle", waiting))
			var out bytes.Buffer
			if err := showStatus(ctx, newTestSession(cluster, time.Unix(0, 0), &out, &out), statusOptions{watch: true, format: formatText}, nil); err != nil {
				t.Fatal(err)
			}
			for _, once := range []string{"Succeeded", "deployment/web in namespace shop was deleted", "deployment/idle"} {
				if strings.Count(out.String(), once) != 1 {
					t.Errorf("want %q once in\n%s", once, &out)
				}
			}
		})
	}
}

func TestARestartEndsIfItsRequestIsDeletedDuringAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		s := newTestSession(expiringWatchClient(true, func(client.Client) error { return nil }), time.Unix(0, 0), io.Discard, io.Discard)
		if err := waits["restart --wait"](ctx, s); err == nil || !strings.Contains(err.Error(), "was deleted") {
			t.Errorf("it ends with %v", err)
		}
	})
}
