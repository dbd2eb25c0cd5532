package notifications

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/notify"
	"github.com/kick-dev/kick/internal/report"
)

// fixture is a notification with its reconciler, a receiver, and a clock that the test sets.
type fixture struct {
	t          *testing.T
	now        time.Time
	reconciler *Controller
	client     client.WithWatch
	patchErr   error // is returned for patches of requests

	mu              sync.Mutex
	status          int
	retryAfter      string
	rejectedRequest string // the request whose messages are rejected, whatever the status for other requests
	onReceive       func() // is called when a message has arrived, before it is answered
	ids             []string
	lastBody        []byte
	at              []time.Time
}

var (
	notificationName = types.NamespacedName{Namespace: "shop", Name: "ops"}
	startTime        = time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
)

func newFixture(t *testing.T, requests ...*v1alpha1.KickRequest) *fixture {
	t.Helper()
	f := &fixture{t: t, now: startTime.Add(time.Hour), status: http.StatusOK}
	receiver := httptest.NewServer(http.HandlerFunc(f.receive))
	t.Cleanup(receiver.Close)
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	objects := []client.Object{
		&v1alpha1.KickNotification{
			Namespace: "shop", Name: "ops", Generation: 1, CreationTimestamp: metav1.NewTime(startTime),
			Spec: v1alpha1.KickNotificationSpec{
				Events:    []v1alpha1.NotificationEvent{v1alpha1.NotifySucceeded, v1alpha1.NotifyFailed},
				SecretRef: v1alpha1.NotificationSecret{Name: "hook"},
			},
		},
		&corev1.Secret{
			Namespace: "shop", Name: "hook", UID: "s", Labels: map[string]string{v1alpha1.NotificationSecretLabel: "true"},
			Data: map[string][]byte{"url": []byte(receiver.URL)},
		},
	}
	for _, request := range requests {
		objects = append(objects, request)
	}
	f.client = fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).
		WithStatusSubresource(&v1alpha1.KickNotification{}, &v1alpha1.KickRequest{}).
		WithInterceptorFuncs(interceptor.Funcs{Patch: func(
			ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption,
		) error {
			if _, ok := object.(*v1alpha1.KickRequest); ok && f.patchErr != nil {
				return f.patchErr
			}
			return c.Patch(ctx, object, patch, options...)
		}}).Build()
	f.restart()
	return f
}

// restart replaces the controller, as when a new leader takes over with empty in-memory state.
func (f *fixture) restart() {
	f.t.Helper()
	registered := report.NewMetrics(prometheus.NewRegistry())
	hosts, err := notify.ParseHosts([]string{"http://127.0.0.1:*"})
	if err != nil {
		f.t.Fatal(err)
	}
	f.reconciler = New(Config{
		Client: f.client, Sources: &source.Reader{Cache: f.client, Live: f.client}, Options: Options{Hosts: hosts}, Metrics: registered,
		Events: &report.Events{Recorder: events.NewFakeRecorder(100)}, Now: func() time.Time { return f.now },
	})
}

func (f *fixture) receive(w http.ResponseWriter, r *http.Request) {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := r.Header.Get("Idempotency-Key")
	f.ids = append(f.ids, id)
	f.at = append(f.at, f.now)
	f.lastBody, _ = io.ReadAll(r.Body)
	if f.onReceive != nil {
		f.onReceive()
	}
	if f.rejectedRequest != "" && strings.HasPrefix(id, f.rejectedRequest+"-") {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	if f.retryAfter != "" {
		w.Header().Set("Retry-After", f.retryAfter)
	}
	w.WriteHeader(f.status)
}

// respondWith sets the HTTP status of the receiver's responses.
func (f *fixture) respondWith(status int) { f.respondWithRetryAfter(status, "") }

// respondWithRetryAfter sets the HTTP status and the Retry-After header of the receiver's responses.
func (f *fixture) respondWithRetryAfter(status int, retryAfter string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.status = status
	f.retryAfter = retryAfter
}

// attempts are the ids that came in so far.
func (f *fixture) attempts() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.ids)
}

// reconcile runs one reconcile, and advances the clock to the next.
func (f *fixture) reconcile() error {
	f.t.Helper()
	result, err := f.reconciler.Reconcile(f.t.Context(), notificationName)
	f.now = f.now.Add(result.RequeueAfter)
	return err
}

func (f *fixture) mustReconcile() {
	f.t.Helper()
	if err := f.reconcile(); err != nil {
		f.t.Fatal(err)
	}
}

// finish reconciles until no message is left.
func (f *fixture) finish() {
	f.t.Helper()
	for range 1000 {
		result, err := f.reconciler.Reconcile(f.t.Context(), notificationName)
		if err != nil {
			f.t.Fatal(err)
		}
		if result.RequeueAfter == 0 {
			return
		}
		f.now = f.now.Add(result.RequeueAfter)
	}
	f.t.Fatal("it does not end")
}

// ready is the condition Ready of the notification.
func (f *fixture) ready() metav1.Condition {
	f.t.Helper()
	return *meta.FindStatusCondition(f.stored().Status.Conditions, v1alpha1.ConditionReady)
}

// succeededRequest is a request that succeeded at an offset from the creation of the notification.
func succeededRequest(name string, after time.Duration) *v1alpha1.KickRequest {
	at := metav1.NewMicroTime(startTime.Add(after))
	return &v1alpha1.KickRequest{
		Namespace: "shop", Name: "deployment-" + name, UID: types.UID(name),
		Spec:   v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name}},
		Status: v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseSucceeded, CompletedAt: &at},
	}
}

// expectSent expects the attempts, by the names of the requests.
func (f *fixture) expectSent(want ...string) {
	f.t.Helper()
	var got []string
	for _, id := range f.attempts() {
		name, _, _ := strings.Cut(id, "-")
		got = append(got, name)
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("attempts were about %v, want %v", got, want)
	}
}
