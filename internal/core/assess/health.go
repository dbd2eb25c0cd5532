package assess

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/stored"
)

// A restart answers for the Pods that it replaces. It is not blamed for Pods that were down before it, or that scaling has added since.

// maxUnready bounds the places on record. The CRD states it too.
const maxUnready = 64

// Health is the state of the workload that a new restart puts on record.
type Health struct {
	// Record is nil if the restart is to answer for every Pod.
	Record *v1alpha1.Health
	// Unknown is true until the Pods are listed.
	Unknown bool
}

// healthOf describes the workload before a restart. Pods that a running restart has taken down stay KICK's to answer for.
func healthOf(s *subject) Health {
	state := s.facts.Evidence.Rollout
	switch {
	case s.followsOwnStamp() && !s.Rollout.Complete:
		return Health{Record: s.Restart.Before.DeepCopy()}
	case state.Replicas == 0:
		return Health{}
	case state.Missing == 0 || state.Progress.Remaining > 0: // Amid a rollout, a Pod that is down may just be on its way.
		return Health{Record: &v1alpha1.Health{Replicas: state.Replicas}}
	case !s.evidence.PodsRead:
		return Health{Unknown: true}
	}
	places, absent := []string{}, int(state.Replicas)
	for _, pod := range s.evidence.Pods {
		if pod.LeavesBy.IsZero() {
			absent--
		}
		if pod.Unready {
			places = append(places, pod.Place)
		}
	}
	places = append(places, make([]string, max(0, absent))...)
	slices.Sort(places)
	return Health{Record: &v1alpha1.Health{Replicas: state.Replicas, Unready: places[:min(len(places), maxUnready)]}}
}

// mayBeBlameless reports whether the counts allow that KICK's restart has done all it can, although Pods are missing.
func mayBeBlameless(s *subject) bool {
	state := s.facts.Evidence.Rollout
	if s.Stamp != OnTemplate || s.Restart.Before == nil || !state.Filling || state.Missing == 0 {
		return false
	}
	concerned := s.Stage.Executing() || s.Stage.Ended() && len(stored.Reopening(s.status, s.Changes)) == 0
	return concerned && int(state.Missing) <= added(s)+len(s.Restart.Before.Unready)
}

// added counts the Pods that scaling has added since the restart was decided.
func added(s *subject) int { return int(max(0, s.Rollout.Replicas-s.Restart.Before.Replicas)) }

// blameless reports whether the restart is complete but for Pods that it does not answer for, and names these. A Pod in a place that was
// down before gets some time to become ready, since the restart may be its cure.
func blameless(s *subject) (unready []string, is bool) {
	pods := s.facts.Stragglers
	if !mayBeBlameless(s) || pods == nil || pods.Old || pods.Ready == 0 {
		return nil, false
	}
	var before []string
	if s.Rollout.Failed || !s.now.Before(pods.MovedAt.Add(min(stillness, s.facts.Scope.RolloutDeadline()/2))) {
		before = slices.Clone(s.Restart.Before.Unready)
	}
	places := make([]string, max(0, int(s.Rollout.Replicas-pods.Ready)-len(pods.Unready))) // These Pods do not exist.
	for _, pod := range pods.Unready {
		places, unready = append(places, pod.Place), append(unready, pod.Pod)
	}
	if len(places) == 0 {
		return nil, false // The status is about to show a complete rollout.
	}
	if absent := len(places) - len(unready); absent > 0 {
		unready = append(unready, fmt.Sprintf("%d not created", absent))
	}
	blamed := len(places)
	for _, place := range places {
		if i := slices.Index(before, place); i >= 0 {
			before, blamed = slices.Delete(before, i, i+1), blamed-1
		}
	}
	if blamed > added(s) {
		return nil, false
	}
	return unready, true
}

// lastAreDown reports whether only the Pods with the highest ordinals are not ready, as after scaling up.
func lastAreDown(pods []freshness.Pod) bool {
	ordered := slices.SortedFunc(slices.Values(pods), func(a, b freshness.Pod) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	first := slices.IndexFunc(ordered, func(pod freshness.Pod) bool { return pod.Unready })
	return first < 0 || !slices.ContainsFunc(ordered[first:], func(pod freshness.Pod) bool { return !pod.Unready })
}
