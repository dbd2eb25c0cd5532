// Package watching reports whether the watches that fill the caches are alive. A cache without a watch silently serves old data.
package watching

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
	// patience is how long a watch may be missing: watches end all the time and are back within a second.
	patience = 15 * time.Second
	// abandoned is the time without a retry after which a watch counts as stopped on purpose. Retries are at most a minute apart.
	abandoned = 5 * time.Minute
)

// ownKinds is the API path of KICK's own kinds, without which it cannot work.
var ownKinds = "/apis/" + v1alpha1.GroupVersion.Group + "/"

// Watches follows every watch that passes through its transport. It is safe for concurrent use.
type Watches struct {
	clock clock.PassiveClock

	mu    sync.Mutex
	known map[string]*state
}

// state of the watches of one path of the API.
type state struct {
	open         int
	missing      time.Time // when the last watch closed
	tried        time.Time
	lastRejected string
}

// New returns a follower that has seen no watch yet.
func New(clock clock.PassiveClock) *Watches {
	return &Watches{clock: clock, known: map[string]*state{}}
}

// Check returns an error that names each watch that is missing, and why as far as is known. It fits healthz.Checker.
func (w *Watches) Check(*http.Request) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.clock.Now()
	var missing []string
	for _, path := range slices.Sorted(maps.Keys(w.known)) {
		s := w.known[path]
		blind := now.Sub(s.missing)
		if s.open > 0 || blind < patience || now.Sub(s.tried) >= abandoned {
			continue
		}
		missing = append(missing, fmt.Sprintf("%s for %s (%s)", path, blind.Truncate(time.Second), s.lastRejected))
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("no watch of %s", strings.Join(missing, ", "))
}

// Wrap returns a transport that reports the watches passing through. It fits rest.Config.Wrap.
func (w *Watches) Wrap(next http.RoundTripper) http.RoundTripper {
	return &follower{watches: w, next: next}
}

type dispensable struct{}

// Dispensable marks the watches of a context as ones that KICK can work without. Check does not miss them if they are forbidden.
func Dispensable(ctx context.Context) context.Context {
	return context.WithValue(ctx, dispensable{}, true)
}

type follower struct {
	watches *Watches
	next    http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (f *follower) RoundTrip(request *http.Request) (*http.Response, error) {
	path := request.URL.Path
	fillsNoCache := strings.HasSuffix(path, "/pods")
	if request.Method != http.MethodGet || request.URL.Query().Get("watch") == "" || fillsNoCache {
		return f.next.RoundTrip(request)
	}
	f.watches.update(path, (*state).trying)
	response, err := f.next.RoundTrip(request)
	f.watches.update(path, func(s *state, _ time.Time) { s.answered(request, response, err) })
	if err == nil && response.StatusCode == http.StatusOK {
		response.Body = &body{ReadCloser: response.Body, ended: sync.OnceFunc(func() {
			f.watches.update(path, func(s *state, now time.Time) { s.closed(request, now) })
		})}
	}
	return response, err
}

// WrappedRoundTripper implements the interface by which client-go finds the transport below a wrapper.
func (f *follower) WrappedRoundTripper() http.RoundTripper { return f.next }

// update changes the state of a path under the lock.
func (w *Watches) update(path string, change func(s *state, now time.Time)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.known[path] == nil {
		w.known[path] = &state{}
	}
	change(w.known[path], w.clock.Now())
}

func (s *state) trying(now time.Time) {
	if s.open == 0 && s.tried.IsZero() {
		s.missing = now
	}
	s.tried = now
}

func (s *state) answered(request *http.Request, response *http.Response, err error) {
	switch {
	case err != nil:
		s.lastRejected = err.Error()
	case response.StatusCode == http.StatusNotFound && !strings.HasPrefix(request.URL.Path, ownKinds):
		s.giveUp() // A kind that is not served any more cannot be missed.
	case response.StatusCode == http.StatusForbidden && request.Context().Value(dispensable{}) != nil:
		s.giveUp()
	case response.StatusCode != http.StatusOK:
		s.lastRejected = response.Status
	default:
		s.open++
		s.lastRejected = "it ended"
	}
}

func (s *state) closed(request *http.Request, now time.Time) {
	if s.open--; s.open == 0 {
		s.missing, s.tried = now, now
	}
	if request.Context().Err() != nil { // KICK itself has ended it.
		s.giveUp()
	}
}

// giveUp excludes a path from Check until the next attempt to watch it.
func (s *state) giveUp() {
	if s.open == 0 {
		s.tried = time.Time{}
	}
}

// body is the stream of a watch.
type body struct {
	io.ReadCloser
	ended func()
}

// Read implements io.Reader. A read error ends the watch, even before Close.
func (b *body) Read(buffer []byte) (int, error) {
	n, err := b.ReadCloser.Read(buffer)
	if err != nil {
		b.ended()
	}
	return n, err
}

// Close implements io.Closer.
func (b *body) Close() error {
	b.ended()
	return b.ReadCloser.Close()
}
