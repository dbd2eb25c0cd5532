package controllers

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The workload was deployed in the second of a change, and has no request.
func TestALeaderDoubtsOnlyTheChangesSinceItsElection(t *testing.T) {
	for name, tc := range map[string]struct {
		electedBeforeChange bool
		wantRequests        int
	}{
		"a standby at the change":  {electedBeforeChange: false, wantRequests: 0},
		"the leader at the change": {electedBeforeChange: true, wantRequests: 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, 0, "web")
			f.must(f.client.Delete(t.Context(), get(f, "deployment-web", &v1alpha1.KickRequest{})))
			f.clock.SetTime(startTime.Add(-time.Hour))
			f.startStandby(0)
			if tc.electedBeforeChange {
				f.BecomeLeader()
			}
			f.clock.SetTime(startTime.Add(time.Second / 10))
			f.change()

			f.advance(48 * time.Hour)
			f.BecomeLeader()
			var requests v1alpha1.KickRequestList
			f.must(f.try("web"), f.client.List(t.Context(), &requests))
			if got := len(requests.Items); got != tc.wantRequests {
				t.Errorf("%d requests, want %d", got, tc.wantRequests)
			}
		})
	}
}
