package apiserver

import (
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
)

// ErrLeaseExpired means that a write was not sent, because another replica may be the leader by now.
var ErrLeaseExpired = errors.New("this replica has not renewed its leader election Lease in time, so it does not write")

// Fence stops the writes of a leader whose Lease has expired. A leader that was paused needs ten more seconds to give up the election, and
// the API server cannot refuse all of its writes: a create has no resourceVersion that could conflict.
type Fence struct {
	leasePath string
	duration  time.Duration
	clock     clock.PassiveClock
	// renewedAt is when the last successful renewal was sent. It is nil for a replica that has never been the leader.
	renewedAt atomic.Pointer[time.Time]
}

// NewFence returns a fence for a Lease that lasts for the given duration after each renewal.
func NewFence(lease types.NamespacedName, duration time.Duration, clock clock.PassiveClock) *Fence {
	return &Fence{leasePath: "/namespaces/" + lease.Namespace + "/leases/" + lease.Name, duration: duration, clock: clock}
}

// Wrap is a transport.WrapperFunc. It has to wrap the client of the leader election too.
func (f *Fence) Wrap(next http.RoundTripper) http.RoundTripper {
	return &fencedTransport{fence: f, next: next}
}

func (f *Fence) expired() bool {
	renewedAt := f.renewedAt.Load()
	return renewedAt != nil && f.clock.Since(*renewedAt) >= f.duration
}

type fencedTransport struct {
	fence *Fence
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *fencedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	switch {
	case request.Method == http.MethodPut && strings.HasSuffix(request.URL.Path, t.fence.leasePath):
		return t.renew(request)
	case isWrite(request) && t.fence.expired():
		if request.Body != nil {
			_ = request.Body.Close()
		}
		return nil, ErrLeaseExpired
	}
	return t.next.RoundTrip(request)
}

// WrappedRoundTripper implements net.RoundTripperWrapper.
func (t *fencedTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

func (t *fencedTransport) renew(request *http.Request) (*http.Response, error) {
	sentAt := t.fence.clock.Now()
	response, err := t.next.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusOK {
		t.fence.renewedAt.Store(&sentAt)
	}
	return response, err
}

// isWrite is false for access reviews and token reviews. They store nothing, and the webhooks and the metrics endpoint need them.
func isWrite(request *http.Request) bool {
	isReview := request.Method == http.MethodPost && strings.HasSuffix(request.URL.Path, "reviews")
	return request.Method != http.MethodGet && !isReview
}
