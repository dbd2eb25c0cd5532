// Package servertime follows the API server's clock. KICK compares change times with times that the API server wrote, so it
// must not take change times from a local clock that may be wrong.
package servertime

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Known extra restart: the API server's clock was far ahead and is set back. A change with a timestamp in the future can then cause a
// restart each time the KickRequest expires.

// tolerance is the difference below which the local clock is taken as it is. The Date header has whole seconds and
// the response takes time to arrive, so a smaller difference means nothing.
const tolerance = 2 * time.Second

// offsetTTL is how long a measured offset stays valid. Responses arrive more often than that while KICK works or renews a Lease.
const offsetTTL = 10 * time.Second

// Clock is the local clock corrected by the Date headers of the API server's responses. It is safe for concurrent use.
type Clock struct {
	local  clock.PassiveClock
	offset atomic.Int64
	// lastResponseAt is what the local clock showed at the last response, in nanoseconds of Unix time.
	lastResponseAt atomic.Int64
	// lastDateHeader is the Date header of the last response, in seconds of Unix time.
	lastDateHeader atomic.Int64
	probe          func(context.Context) error
}

// New returns a clock that runs like local until it has seen a response of the API server.
func New(local clock.PassiveClock) *Clock { return &Clock{local: local} }

// Now is the current time on the API server's clock, to about a second when the clocks disagree and as exact as the
// local clock when they agree. It has whole microseconds, as the API stores them.
func (c *Clock) Now() time.Time {
	return c.local.Now().Add(time.Duration(c.offset.Load())).Truncate(time.Microsecond)
}

// AfterLastResponse is Now, but later than the Date header of the last response. So a write that KICK saw in a response never gets a change
// time before the creation of an older Pod, even if the local clock is a little behind.
func (c *Clock) AfterLastResponse() time.Time {
	return timeutil.Latest(c.Now(), time.Unix(c.lastDateHeader.Load(), int64(time.Microsecond)))
}

// SetProbe sets the request that Sync sends. The request must use a transport from Wrap. Call SetProbe before using the clock.
func (c *Clock) SetProbe(probe func(context.Context) error) { c.probe = probe }

// Sync asks the API server for the time if the last response is old or the local clock has jumped. Without it, a jump in
// an idle period would go unnoticed until the next request. An error means that the API server did not answer.
func (c *Clock) Sync(ctx context.Context) error {
	if c.probe == nil || c.synced() {
		return nil
	}
	if err := c.probe(ctx); err != nil && !c.synced() {
		return err
	}
	return nil
}

// synced compares wall-clock times, because the monotonic clock hides jumps.
func (c *Clock) synced() bool {
	return c.local.Now().Round(0).Sub(time.Unix(0, c.lastResponseAt.Load())).Abs() < offsetTTL
}

// Wrap returns a transport that learns the offset from the responses passing through. It fits rest.Config.Wrap.
func (c *Clock) Wrap(next http.RoundTripper) http.RoundTripper {
	return &observer{clock: c, next: next}
}

type observer struct {
	clock *Clock
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (o *observer) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := o.next.RoundTrip(request)
	if err == nil {
		if date, parseErr := http.ParseTime(response.Header.Get("Date")); parseErr == nil {
			o.clock.observe(date)
		}
	}
	return response, err
}

// observe compares the server's date, which has whole seconds, with the local clock.
func (c *Clock) observe(date time.Time) {
	local := c.local.Now()
	offset := date.Sub(local.Truncate(time.Second))
	switch known := time.Duration(c.offset.Load()); {
	case (offset - known).Abs() <= time.Second:
		offset = known // Rounding causes this much jitter, and time must not jump back and forth.
	case offset.Abs() <= tolerance:
		offset = 0
	}
	c.offset.Store(int64(offset))
	c.lastDateHeader.Store(date.Unix())
	c.lastResponseAt.Store(local.UnixNano())
}

// WrappedRoundTripper implements the interface by which client-go finds the transport below a wrapper.
func (o *observer) WrappedRoundTripper() http.RoundTripper { return o.next }
