// Package watchhealth reports whether the watches that fill the caches are alive. A cache without a watch silently serves old data.
package watchhealth

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const (
	// gracePeriod is how long a watch may be missing: watches end all the time and are back within a second.
	gracePeriod = 15 * time.Second
	// stoppedAfter is the time without a retry after which a watch counts as stopped on purpose. Retries are at most a minute apart.
	stoppedAfter = 5 * time.Minute
)

// kickAPIPath is the API path of KICK's own kinds, without which it cannot work.
var kickAPIPath = "/apis/" + v1alpha1.GroupVersion.Group + "/"

// Tracker tracks every watch that passes through its transport. It is safe for concurrent use.
type Tracker struct {
	clock clock.PassiveClock
	// namespaces have watches of their own, which cover no other namespace. Every other watch covers all namespaces.
	namespaces []string

	mu     sync.Mutex
	byPath map[string]*state
	// refused holds the informers whose first list was forbidden, by namespace.
	refused map[string][]refusedList
}

// state of the watches of one path of the API.
type state struct {
	namespace     string // the namespace that the watches cover, empty for all
	open          int
	missingSince  time.Time // when the last watch closed
	lastAttemptAt time.Time
	lastError     string
	// forbidden is true if the last answer was a refusal. awaitsRetry is true if the permission may have been granted since.
	forbidden, awaitsRetry bool
}

// New returns a Tracker that has seen no watch yet. The namespaces are those that KICK manages, none if it watches the whole cluster.
func New(clock clock.PassiveClock, namespaces ...string) *Tracker {
	return &Tracker{clock: clock, namespaces: namespaces, byPath: map[string]*state{}, refused: map[string][]refusedList{}}
}

// Check returns an error while a watch that covers a namespace is missing. The empty name asks for the watches that cover all namespaces.
func (t *Tracker) Check(namespace string) error {
	return cmp.Or(t.CheckOwn(namespace), t.missing(metav1.NamespaceAll))
}

// CheckOwn is Check for the watches that cover this namespace and no other.
func (t *Tracker) CheckOwn(namespace string) error {
	return cmp.Or(t.CheckListed(namespace), t.missing(namespace))
}

// missing returns an error that names each missing watch of a namespace, and why it is missing as far as is known.
func (t *Tracker) missing(namespace string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	var missing []string
	for _, path := range slices.Sorted(maps.Keys(t.byPath)) {
		s := t.byPath[path]
		missingFor := now.Sub(s.missingSince)
		if s.namespace != namespace || s.open > 0 || missingFor < gracePeriod || now.Sub(s.lastAttemptAt) >= stoppedAfter {
			continue
		}
		missing = append(missing, fmt.Sprintf("%s for %s (%s)", path, missingFor.Truncate(time.Second), s.lastError))
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("no watch of %s", strings.Join(missing, ", "))
}

// CheckPolicies returns an error while a watch of the policies for a namespace is missing, or has returned ahead of other watches. It has
// no grace period, because a freeze may have begun since.
func (t *Tracker) CheckPolicies(namespace string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for path, s := range t.byPath {
		switch covers := s.namespace == namespace || s.namespace == metav1.NamespaceAll; {
		case !covers, s.open > 0:
		case isOfPolicies(path):
			return fmt.Errorf("no watch of %s (%s), so KICK might miss a freeze", path, s.lastError)
		case s.awaitsRetry:
			return fmt.Errorf("no watch of %s yet, after KICK's permissions were restored", path)
		}
	}
	return nil
}

func isOfPolicies(path string) bool { return strings.HasSuffix(path, "kickpolicies") }

// Wrap returns a transport that reports the watches passing through. It fits rest.Config.Wrap.
func (t *Tracker) Wrap(next http.RoundTripper) http.RoundTripper {
	return &trackingTransport{tracker: t, next: next}
}

type optionalKey struct{}

// WithOptional marks the watches of a context as ones that KICK can work without. Check ignores such watches if they are forbidden.
func WithOptional(ctx context.Context) context.Context {
	return context.WithValue(ctx, optionalKey{}, true)
}

type trackingTransport struct {
	tracker *Tracker
	next    http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *trackingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	path := request.URL.Path
	fillsNoCache := strings.HasSuffix(path, "/pods")
	if request.Method != http.MethodGet || request.URL.Query().Get("watch") == "" || fillsNoCache {
		return t.next.RoundTrip(request)
	}
	t.tracker.update(path, (*state).recordAttempt)
	response, err := t.next.RoundTrip(request)
	t.tracker.update(path, func(s *state, _ time.Time) {
		wasForbidden := s.forbidden
		s.recordResponse(request, response, err)
		if isOfPolicies(path) && wasForbidden && !s.forbidden {
			t.tracker.awaitRetries(s.namespace)
		}
	})
	if err == nil && response.StatusCode == http.StatusOK {
		response.Body = &body{ReadCloser: response.Body, onEnd: sync.OnceFunc(func() {
			t.tracker.update(path, func(s *state, now time.Time) { s.recordClose(request, now) })
		})}
	}
	return response, err
}

// WrappedRoundTripper implements the interface by which client-go finds the transport below a wrapper.
func (t *trackingTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

// update changes the state of a path under the lock.
func (t *Tracker) update(path string, change func(s *state, now time.Time)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byPath[path] == nil {
		t.byPath[path] = &state{namespace: t.namespaceOf(path)}
	}
	change(t.byPath[path], t.clock.Now())
}

// namespaceOf returns the namespace that the watches of a path cover, empty for all.
func (t *Tracker) namespaceOf(path string) string {
	_, rest, _ := strings.Cut(path, "/namespaces/")
	if namespace, _, _ := strings.Cut(rest, "/"); slices.Contains(t.namespaces, namespace) {
		return namespace
	}
	return metav1.NamespaceAll
}

// awaitRetries notes that the permissions for a namespace are back. Each watch finds that out at its own next attempt, and KICK must not
// restart without the PodDisruptionBudgets just because their watch comes last. The caller holds the lock.
func (t *Tracker) awaitRetries(namespace string) {
	for _, s := range t.byPath {
		if s.namespace == namespace {
			s.awaitsRetry = s.forbidden
		}
	}
}

func (s *state) recordAttempt(now time.Time) {
	if s.open == 0 && s.lastAttemptAt.IsZero() {
		s.missingSince = now
	}
	s.lastAttemptAt = now
}

func (s *state) recordResponse(request *http.Request, response *http.Response, err error) {
	if err == nil && slices.Contains([]int{http.StatusOK, http.StatusForbidden, http.StatusNotFound}, response.StatusCode) {
		s.forbidden = response.StatusCode == http.StatusForbidden
		s.awaitsRetry = false
	}
	switch {
	case err != nil:
		s.lastError = err.Error()
	case response.StatusCode == http.StatusNotFound && !strings.HasPrefix(request.URL.Path, kickAPIPath):
		s.ignore() // A kind that is no longer served needs no watch.
	case response.StatusCode == http.StatusForbidden && request.Context().Value(optionalKey{}) != nil:
		s.ignore()
	case response.StatusCode != http.StatusOK:
		s.lastError = response.Status
	default:
		s.open++
		s.lastError = "it ended"
	}
}

func (s *state) recordClose(request *http.Request, now time.Time) {
	s.open--
	if s.open == 0 {
		s.missingSince = now
		s.lastAttemptAt = now
	}
	if request.Context().Err() != nil { // KICK itself has ended it.
		s.ignore()
	}
}

// ignore excludes a path from Check until the next attempt to watch it.
func (s *state) ignore() {
	if s.open == 0 {
		s.lastAttemptAt = time.Time{}
	}
}

// body is the stream of a watch.
type body struct {
	io.ReadCloser
	onEnd func()
}

// Read implements io.Reader. A read error ends the watch, even before Close.
func (b *body) Read(buffer []byte) (int, error) {
	n, err := b.ReadCloser.Read(buffer)
	if err != nil {
		b.onEnd()
	}
	return n, err
}

// Close implements io.Closer.
func (b *body) Close() error {
	b.onEnd()
	return b.ReadCloser.Close()
}
