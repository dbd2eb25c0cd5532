package apiserver

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"
	clocktesting "k8s.io/utils/clock/testing"
)

const (
	leaseDuration = 15 * time.Second
	renewDeadline = 10 * time.Second
	leases        = "/apis/coordination.k8s.io/v1/namespaces/kick-system/leases/"
	ledgers       = "/apis/kick.dev/v1alpha1/namespaces/kick-system/kickledgers"
)

// fencedServer answers every request that passes a fence with the status, after the latency.
type fencedServer struct {
	clock     *clocktesting.FakeClock
	transport http.RoundTripper
	status    int
	latency   time.Duration
}

func newFencedServer() *fencedServer {
	s := &fencedServer{clock: clocktesting.NewFakeClock(time.Now()), status: http.StatusOK}
	s.transport = NewFence(types.NamespacedName{Namespace: "kick-system", Name: "kick"}, leaseDuration, renewDeadline, s.clock).Wrap(s)
	return s
}

func (s *fencedServer) RoundTrip(*http.Request) (*http.Response, error) {
	s.clock.Step(s.latency)
	return &http.Response{StatusCode: s.status, Body: http.NoBody}, nil
}

func (s *fencedServer) send(method, path string) error {
	response, err := s.transport.RoundTrip(httptest.NewRequest(method, path, http.NoBody))
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func (s *fencedServer) renew(lease string) { _ = s.send(http.MethodPut, leases+lease) }

func TestALeaderWritesOnlyWhileItsLeaseLasts(t *testing.T) {
	expire := func(s *fencedServer) {
		s.renew("kick")
		s.clock.Step(leaseDuration)
	}
	for name, tc := range map[string]struct {
		before func(*fencedServer)
		want   error
	}{
		"a standby replica": {before: func(s *fencedServer) { s.clock.Step(time.Hour) }},
		"just before the Lease expires": {before: func(s *fencedServer) {
			s.renew("kick")
			s.clock.Step(leaseDuration - time.Millisecond)
		}},
		"the Lease has expired": {before: expire, want: ErrLeaseExpired},
		"it is renewed too late": {want: ErrLeaseExpired, before: func(s *fencedServer) {
			expire(s)
			s.renew("kick")
		}},
		"another replica has taken it": {want: ErrLeaseExpired, before: func(s *fencedServer) {
			expire(s)
			s.status = http.StatusConflict
			s.renew("kick")
		}},
		"the response to the renewal comes late": {want: ErrLeaseExpired, before: func(s *fencedServer) {
			s.latency = leaseDuration
			s.renew("kick")
		}},
		"only another Lease is renewed": {want: ErrLeaseExpired, before: func(s *fencedServer) {
			s.renew("kick")
			s.latency = leaseDuration / 2
			s.renew("kick-failures")
			s.renew("kick-failures")
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFencedServer()
			tc.before(s)
			for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete} {
				if err := s.send(method, ledgers); !errors.Is(err, tc.want) {
					t.Errorf("%s: got the error %v, want %v", method, err, tc.want)
				}
			}
			if err := s.send(http.MethodGet, ledgers); err != nil {
				t.Errorf("a read fails: %v", err)
			}
			if err := s.send(http.MethodPost, "/apis/authorization.k8s.io/v1/subjectaccessreviews"); err != nil {
				t.Errorf("an access review fails: %v", err)
			}
		})
	}
}

// release writes the Lease without a holder, as client-go does.
func (s *fencedServer) release(t *testing.T) error {
	const lease = `{"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "spec": {"holderIdentity": ""}}`
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, leases+"kick", strings.NewReader(lease))
	if err != nil {
		t.Fatal(err)
	}
	response, err := s.transport.RoundTrip(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func TestALeaderReleasesOnlyALeaseThatItHasJustRenewed(t *testing.T) {
	for sinceRenewal, want := range map[time.Duration]error{2 * time.Second: nil, renewDeadline: ErrLeaseExpired, time.Minute: ErrLeaseExpired} {
		s := newFencedServer()
		s.renew("kick")
		s.clock.Step(sinceRenewal)
		if err := s.release(t); !errors.Is(err, want) {
			t.Errorf("%s after the renewal, the release gives %v, want %v", sinceRenewal, err, want)
		}
		if err := s.send(http.MethodPost, ledgers); !errors.Is(err, ErrLeaseExpired) {
			t.Errorf("%s after the renewal, a write after the release gives %v", sinceRenewal, err)
		}
	}
}
