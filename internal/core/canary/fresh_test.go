package canary

import (
	"testing"
	"time"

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
