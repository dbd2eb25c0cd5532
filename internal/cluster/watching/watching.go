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
	f.watches.trying(path)
	response, err := f.next.RoundTrip(request)
	switch {
	case err != nil:
		f.watches.rejected(path, err.Error())
	case response.StatusCode == http.StatusNotFound && !strings.HasPrefix(path, ownKinds):
		f.watches.giveUp(path) // A kind that is not served any more cannot be missed.
	case response.StatusCode == http.StatusForbidden && request.Context().Value(dispensable{}) != nil:
		f.watches.giveUp(path)
	case response.StatusCode != http.StatusOK:
		f.watches.rejected(path, response.Status)
	default:
		f.watches.opened(path)
		response.Body = &body{ReadCloser: response.Body, ended: sync.OnceFunc(func() {
			f.watches.closed(path)
			if request.Context().Err() != nil { // KICK itself has ended it.
				f.watches.giveUp(path)
			}
		})}
	}
	return response, err
}

// WrappedRoundTripper implements the interface by which client-go finds the transport below a wrapper.
func (f *follower) WrappedRoundTripper() http.RoundTripper { return f.next }

func (w *Watches) trying(path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := w.clock.Now()
	if s := w.known[path]; s == nil {
		w.known[path] = &state{missing: now}
	} else if s.open == 0 && s.tried.IsZero() {
		s.missing = now
	}
	w.known[path].tried = now
}

func (w *Watches) rejected(path, why string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.known[path].lastRejected = why
}

func (w *Watches) opened(path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.known[path].open++
	w.known[path].lastRejected = "it ended"
}

func (w *Watches) closed(path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.known[path]
	if s.open--; s.open == 0 {
		s.missing = w.clock.Now()
		s.tried = s.missing
	}
}

// giveUp excludes a path from Check until the next attempt to watch it.
func (w *Watches) giveUp(path string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s := w.known[path]; s.open == 0 {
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
