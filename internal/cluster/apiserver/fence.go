package apiserver

import (
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/utils/clock"
	"k8s.io/utils/ptr"
)

// ErrLeaseExpired means that a write was not sent, because another replica may be the leader by now.
var ErrLeaseExpired = errors.New("this replica no longer holds the leader election Lease, so it does not write")

// Fence stops the writes of a former leader for the rest of its process. A leader that was paused needs ten more seconds to give up the
// election, and the API server cannot refuse all of its writes: a create has no resourceVersion that could conflict.
type Fence struct {
	leasePath               string
	duration, renewDeadline time.Duration
	clock                   clock.PassiveClock
	// renewedAt is when the last successful renewal was sent. It is nil for a replica that has never been the leader.
	renewedAt atomic.Pointer[time.Time]
	released  atomic.Bool
}

// NewFence returns a fence for a Lease that lasts for the given duration after each renewal. The leader gives up after failing to renew the
// Lease for renewDeadline.
func NewFence(lease types.NamespacedName, duration, renewDeadline time.Duration, clock clock.PassiveClock) *Fence {
	return &Fence{
		leasePath: "/namespaces/" + lease.Namespace + "/leases/" + lease.Name,
		duration:  duration, renewDeadline: renewDeadline, clock: clock,
	}
}

// Wrap is a transport.WrapperFunc. It has to wrap the client of the leader election too.
func (f *Fence) Wrap(next http.RoundTripper) http.RoundTripper {
	return &fencedTransport{fence: f, next: next}
}

// unrenewedFor reports whether the replica has been the leader, and its last renewal is at least so long ago.
func (f *Fence) unrenewedFor(duration time.Duration) bool {
	renewedAt := f.renewedAt.Load()
	return renewedAt != nil && f.clock.Since(*renewedAt) >= duration
}

type fencedTransport struct {
	fence *Fence
	next  http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *fencedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	switch fence := t.fence; {
	case !isWrite(request):
		return t.next.RoundTrip(request)
	case fence.released.Load(), fence.unrenewedFor(fence.duration):
		return refuse(request)
	case request.Method != http.MethodPut || !strings.HasSuffix(request.URL.Path, fence.leasePath):
		return t.next.RoundTrip(request)
	case !isRelease(request):
		return t.renew(request)
	default:
		fence.released.Store(true)
		if fence.unrenewedFor(fence.renewDeadline) { // After a lost election, client-go releases the Lease whoever holds it.
			return refuse(request)
		}
		return t.next.RoundTrip(request)
	}
}

func refuse(request *http.Request) (*http.Response, error) {
	if request.Body != nil {
		_ = request.Body.Close()
	}
	return nil, ErrLeaseExpired
}

// isRelease reports whether a write of the Lease leaves it without a holder.
func isRelease(request *http.Request) bool {
	if request.GetBody == nil {
		return false
	}
	body, err := request.GetBody()
	if err != nil {
		return false
	}
	encoded, _ := io.ReadAll(body) // The body is in memory.
	lease := &coordinationv1.Lease{}
	_, _, err = scheme.Codecs.UniversalDeserializer().Decode(encoded, nil, lease)
	return err == nil && ptr.Deref(lease.Spec.HolderIdentity, "") == ""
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
