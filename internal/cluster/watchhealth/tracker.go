// Package watchhealth reports whether the watches that fill the caches are alive. A cache without a watch silently serves old data.
package watchhealth

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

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

	mu     sync.Mutex
	byPath map[string]*state
}

// state of the watches of one path of the API.
type state struct {
	open          int
	missingSince  time.Time // when the last watch closed
	lastAttemptAt time.Time
	lastError     string
}

// New returns a Tracker that has seen no watch yet.
func New(clock clock.PassiveClock) *Tracker {
	return &Tracker{clock: clock, byPath: map[string]*state{}}
}

// Check returns an error that names each watch that is missing, and why as far as is known. It fits healthz.Checker.
func (t *Tracker) Check(*http.Request) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := t.clock.Now()
	var missing []string
	for _, path := range slices.Sorted(maps.Keys(t.byPath)) {
		s := t.byPath[path]
		missingFor := now.Sub(s.missingSince)
		if s.open > 0 || missingFor < gracePeriod || now.Sub(s.lastAttemptAt) >= stoppedAfter {
			continue
		}
		missing = append(missing, fmt.Sprintf("%s for %s (%s)", path, missingFor.Truncate(time.Second), s.lastError))
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("no watch of %s", strings.Join(missing, ", "))
}

// CheckPolicies returns an error while a watch of policies is missing. It has no grace period, because a freeze may have begun since.
func (t *Tracker) CheckPolicies() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for path, s := range t.byPath {
		if strings.HasSuffix(path, "kickpolicies") && s.open == 0 {
			return fmt.Errorf("no watch of %s (%s), so KICK might miss a freeze", path, s.lastError)
		}
	}
	return nil
}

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
	t.tracker.update(path, func(s *state, _ time.Time) { s.recordResponse(request, response, err) })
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
		t.byPath[path] = &state{}
	}
	change(t.byPath[path], t.clock.Now())
}

func (s *state) recordAttempt(now time.Time) {
	if s.open == 0 && s.lastAttemptAt.IsZero() {
		s.missingSince = now
	}
	s.lastAttemptAt = now
}

func (s *state) recordResponse(request *http.Request, response *http.Response, err error) {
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
