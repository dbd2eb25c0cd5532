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
	patchErr   error // of patches of requests

	mu              sync.Mutex
	status          int
	retryAfter      string
	rejectedRequest string // the name of a request about which no message is taken, whatever the status of the others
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
	s := &fixture{t: t, now: startTime.Add(time.Hour), status: http.StatusOK}
	receiver := httptest.NewServer(http.HandlerFunc(s.receive))
	t.Cleanup(receiver.Close)
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{corev1.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	objects := []client.Object{
		&v1alpha1.KickNotification{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "ops", Generation: 1, CreationTimestamp: metav1.NewTime(startTime)},
			Spec: v1alpha1.KickNotificationSpec{
				Events:    []v1alpha1.NotificationEvent{v1alpha1.NotifySucceeded, v1alpha1.NotifyFailed},
				SecretRef: v1alpha1.NotificationSecret{Name: "hook"},
			},
		},
		&corev1.Secret{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "hook", UID: "s", Labels: map[string]string{v1alpha1.NotificationSecretLabel: "true"}},
			Data:       map[string][]byte{"url": []byte(receiver.URL)},
		},
	}
	for _, request := range requests {
		objects = append(objects, request)
	}
	s.client = fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).
		WithStatusSubresource(&v1alpha1.KickNotification{}, &v1alpha1.KickRequest{}).
		WithInterceptorFuncs(interceptor.Funcs{Patch: func(
			ctx context.Context, c client.WithWatch, object client.Object, patch client.Patch, options ...client.PatchOption,
		) error {
			if _, ok := object.(*v1alpha1.KickRequest); ok && s.patchErr != nil {
				return s.patchErr
			}
			return c.Patch(ctx, object, patch, options...)
		}}).Build()
	s.restart()
	return s
}

// restart has another manager take over, which remembers nothing.
func (s *fixture) restart() {
	s.t.Helper()
	registered := report.NewMetrics(prometheus.NewRegistry())
	hosts, err := notify.ParseHosts([]string{"http://127.0.0.1:*"})
	if err != nil {
		s.t.Fatal(err)
	}
	s.reconciler = New(Config{
		Client: s.client, Sources: &source.Reader{Cache: s.client, Live: s.client}, Options: Options{Hosts: hosts}, Metrics: registered,
		Events: &report.Events{Recorder: events.NewFakeRecorder(100)}, Now: func() time.Time { return s.now },
	})
}

func (s *fixture) receive(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	id := r.Header.Get("Idempotency-Key")
	s.ids = append(s.ids, id)
	s.at = append(s.at, s.now)
	s.lastBody, _ = io.ReadAll(r.Body)
	if s.onReceive != nil {
		s.onReceive()
	}
	if s.rejectedRequest != "" && strings.HasPrefix(id, s.rejectedRequest+"-") {
		w.WriteHeader(http.StatusForbidden)
		return
	}
	if s.retryAfter != "" {
		w.Header().Set("Retry-After", s.retryAfter)
	}
	w.WriteHeader(s.status)
}

// respondWith sets what the receiver answers from now on.
func (s *fixture) respondWith(status int) { s.respondWithRetryAfter(status, "") }

// respondWithRetryAfter has the receiver answer with a status and a pause.
func (s *fixture) respondWithRetryAfter(status int, retryAfter string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = status
	s.retryAfter = retryAfter
}

// attempts are the ids that came in so far.
func (s *fixture) attempts() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.ids)
}

// reconcile advances the clock to the next reconciliation and runs it.
func (s *fixture) reconcile() error {
	s.t.Helper()
	result, err := s.reconciler.Reconcile(s.t.Context(), notificationName)
	s.now = s.now.Add(result.RequeueAfter)
	return err
}

func (s *fixture) mustReconcile() {
	s.t.Helper()
	if err := s.reconcile(); err != nil {
		s.t.Fatal(err)
	}
}

// finish reconciles until no message is left.
func (s *fixture) finish() {
	s.t.Helper()
	for range 1000 {
		result, err := s.reconciler.Reconcile(s.t.Context(), notificationName)
		if err != nil {
			s.t.Fatal(err)
		}
		if result.RequeueAfter == 0 {
			return
		}
		s.now = s.now.Add(result.RequeueAfter)
	}
	s.t.Fatal("it does not end")
}

// ready is the condition Ready of the notification.
func (s *fixture) ready() metav1.Condition {
	s.t.Helper()
	return *meta.FindStatusCondition(s.stored().Status.Conditions, v1alpha1.ConditionReady)
}

// succeededRequest is a request that ended so long after the notification was created.
func succeededRequest(name string, after time.Duration) *v1alpha1.KickRequest {
	at := metav1.NewMicroTime(startTime.Add(after))
	return &v1alpha1.KickRequest{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "deployment-" + name, UID: types.UID(name)},
		Spec:       v1alpha1.KickRequestSpec{TargetRef: v1alpha1.TargetRef{Kind: v1alpha1.Deployment, Name: name}},
		Status:     v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseSucceeded, CompletedAt: &at},
	}
}

// expectSent expects the attempts, by the names of the requests.
func (s *fixture) expectSent(want ...string) {
	s.t.Helper()
	var got []string
	for _, id := range s.attempts() {
		name, _, _ := strings.Cut(id, "-")
		got = append(got, name)
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("attempts were about %v, want %v", got, want)
	}
}
