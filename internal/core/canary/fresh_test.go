package canary

import (
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

func TestOnlyPodsWithTheContentSoakForADeployedCanary(t *testing.T) {
	since := func(scheduled int) freshness.Pod {
		return freshness.Pod{
			ScheduledAt: minute(scheduled), SourceRefs: []sourceref.Reference{{Source: bundle}}, Health: freshness.Health{StableSince: minute(scheduled)},
		}
	}
	for name, tc := range map[string]struct {
		// The copy has had each letter of contents for an hour, from minute 7 on.
		contents string
		pods     []freshness.Pod
		trusts   bool
		want     State
	}{
		"a new Pod has lasted":                {"ab", []freshness.Pod{since(10), since(100)}, false, Passed},
		"only a Pod below a partition has":    {"ab", []freshness.Pod{since(10), since(199)}, false, Restarting},
		"no Pod has the content":              {"ab", []freshness.Pod{since(10)}, false, Restarting},
		"a Pod has kept content that is back": {"aba", []freshness.Pod{since(10)}, false, Passed},
		"the policy trusts the Pods":          {"a", []freshness.Pod{since(1)}, true, Passed},
	} {
		staging := tenant{name: "staging", contents: tc.contents}.copy(policy.Policy{})
		web := &staging.Consumers[0]
		web.Request = &v1alpha1.KickRequest{}
		web.TrustedByAdoption = tc.trusts
		candidates := Copies{Own: staging, All: []Copy{staging}}.candidates(staging.Record.ChangedAt)
		peers := &Peers{Pods: map[ID][]freshness.Pod{web.ID: tc.pods}}
		if got := peers.freshPeers(candidates, []Peer{{ID: web.ID}}, bundle, 5*time.Minute, minute(200)); got[0].State != tc.want {
			t.Errorf("%s: the state is %d, want %d", name, got[0].State, tc.want)
		}
	}
}

// The timestamps of a Pod do not always show that it has content that is back. Its request then ends without a restart, so the other
// namespaces would wait forever for a newer Pod.
func TestACanaryThatNeedsNoRestartAfterARevertPasses(t *testing.T) {
	const secondContent, lastContent = 67, 307 // The minutes at which the copy first had the content b, and got it back.
	ended := func(phase v1alpha1.Phase, covers int) *v1alpha1.KickRequest {
		change := v1alpha1.SourceChange{Kind: bundle.Kind, Name: bundle.Name, ChangedAt: metav1.NewMicroTime(minute(covers))}
		restart := &v1alpha1.Rollout{Covers: []v1alpha1.SourceChange{change}}
		return &v1alpha1.KickRequest{Status: v1alpha1.KickRequestStatus{Phase: phase, CurrentRollout: restart}}
	}
	for name, tc := range map[string]struct {
		// forgotten is true if the ledger no longer has the period in which the Pod was scheduled.
		forgotten   bool
		request     *v1alpha1.KickRequest
		partitioned bool
		want        State
	}{
		"the Pod is from the second of an earlier change": {want: Passed},
		"no request has checked the Pod":                  {forgotten: true, want: Restarting},
		"the request has checked the Pod":                 {forgotten: true, request: ended(v1alpha1.PhaseNoLongerRequired, lastContent), want: Passed},
		"the request checked an earlier change":           {forgotten: true, request: ended(v1alpha1.PhaseSucceeded, secondContent), want: Restarting},
		"the request has failed":                          {forgotten: true, request: ended(v1alpha1.PhaseFailed, lastContent), want: Restarting},
		"the request is open":                             {forgotten: true, request: ended(v1alpha1.PhaseExecuting, lastContent), want: Restarting},
		"the Pod may be below a partition": {
			forgotten: true, request: ended(v1alpha1.PhaseSucceeded, lastContent), partitioned: true, want: Restarting,
		},
	} {
		staging := tenant{name: "staging", contents: "abcbcb"}.copy(policy.Policy{})
		staging.Record.Previous[1].Since = minute(secondContent).Add(430 * time.Millisecond)
		if tc.forgotten {
			staging.Record.Previous = staging.Record.Previous[2:]
		}
		web := &staging.Consumers[0]
		web.Request = tc.request
		web.Rollout.Partitioned = tc.partitioned
		pod := freshness.Pod{
			ScheduledAt: minute(secondContent), SourceRefs: []sourceref.Reference{{Source: bundle}},
			Health: freshness.Health{StableSince: minute(secondContent)},
		}
		candidates := Copies{Own: staging, All: []Copy{staging}}.candidates(staging.Record.ChangedAt)
		peers := &Peers{Pods: map[ID][]freshness.Pod{web.ID: {pod}}}
		if got := peers.freshPeers(candidates, []Peer{{ID: web.ID}}, bundle, 5*time.Minute, minute(400)); got[0].State != tc.want {
			t.Errorf("%s: the state is %d, want %d", name, got[0].State, tc.want)
		}
	}
}
