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

// KICK does not replace a Pod whose content is back, so the other namespaces would wait forever for a newer one.
func TestAPodWhoseContentIsBackSoaksForACanary(t *testing.T) {
	const firstB, firstC, secondB, lastB = 67, 127, 187, 307 // The minutes at which the copy got these contents.
	for name, tc := range map[string]struct {
		scheduled int
		want      State
	}{
		"it is from the second in which the content first came": {firstB, Passed},
		"it is from the content's second period":                {secondB + 1, Passed},
		"it is older than the content":                          {firstB - 1, Restarting},
		"it has other content":                                  {firstC + 1, Restarting},
	} {
		staging := tenant{name: "staging", contents: "abcbcb"}.copy(policy.Policy{})
		staging.Record.Previous[1].Since = minute(firstB).Add(430 * time.Millisecond)
		web := &staging.Consumers[0]
		// A request says nothing about Pods that were below a partition when it ended.
		covers := []v1alpha1.SourceChange{{Kind: bundle.Kind, Name: bundle.Name, ChangedAt: metav1.NewMicroTime(minute(lastB))}}
		web.Request.Status = v1alpha1.KickRequestStatus{Phase: v1alpha1.PhaseSucceeded, CurrentRollout: &v1alpha1.Rollout{Covers: covers}}
		pod := freshness.Pod{
			ScheduledAt: minute(tc.scheduled), SourceRefs: []sourceref.Reference{{Source: bundle}},
			Health: freshness.Health{StableSince: minute(tc.scheduled)},
		}
		candidates := Copies{Own: staging, All: []Copy{staging}}.candidates(staging.Record.ChangedAt)
		peers := &Peers{Pods: map[ID][]freshness.Pod{web.ID: {pod}}}
		if got := peers.freshPeers(candidates, []Peer{{ID: web.ID}}, bundle, 5*time.Minute, minute(400)); got[0].State != tc.want {
			t.Errorf("%s: the state is %d, want %d", name, got[0].State, tc.want)
		}
	}
}
