package assess

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// A restart is responsible for the Pods that it replaces, but not for Pods that were down before it or that scaling has added since.

// maxUnready bounds the places on record. The CRD states it too.
const maxUnready = 64

// healthOf describes the workload before a restart. KICK stays responsible for the Pods that its running restart has taken down.
func healthOf(s *input) *v1alpha1.Health {
	state := s.facts.Rollout
	switch {
	case s.followsOwnStamp() && !s.Rollout.Complete:
		return s.Restart.Before.DeepCopy()
	case state.Replicas == 0:
		return nil
	case state.Missing == 0, state.Progress.Remaining > 0: // During a rollout, a Pod that is down may just be starting.
		return &v1alpha1.Health{Replicas: state.Replicas}
	}
	identities := []string{}
	absent := int(state.Replicas)
	for _, pod := range s.facts.Pods {
		if !pod.Terminating() {
			absent--
		}
		if pod.NotReady {
			identities = append(identities, pod.StableIdentity)
		}
	}
	identities = append(identities, make([]string, max(0, absent))...)
	slices.Sort(identities)
	return &v1alpha1.Health{Replicas: state.Replicas, Unready: identities[:min(len(identities), maxUnready)]}
}

// replacedAllPods reports whether the request concerns KICK's own restart, and that restart has replaced every Pod although some are missing.
func replacedAllPods(s *input) bool {
	state := s.facts.Rollout
	pods := s.facts.PodSummary
	switch {
	case s.Stamp != OnTemplate, s.Restart.Before == nil:
		return false
	case !state.OnlyMissingPods, state.Missing == 0, pods.HasOldPods, pods.Ready == 0:
		return false
	case s.Stage.Ended():
		return len(s.reopeningChanges()) == 0
	default:
		return s.Stage.Executing()
	}
}

// unrelatedUnreadyPods names the missing Pods if the restart is responsible for none of them, and is empty otherwise. A Pod in a place that was
// down before gets some time to become ready, since the restart may fix it.
func unrelatedUnreadyPods(s *input) (names []string) {
	if !replacedAllPods(s) {
		return nil
	}
	pods := s.facts.PodSummary
	before := s.Restart.Before
	added := int(max(0, s.Rollout.Replicas-before.Replicas))
	if int(s.Rollout.Missing) > added+len(before.Unready) {
		return nil
	}
	var downBefore []string
	if s.Rollout.Failed || !s.now.Before(pods.ProgressedAt.Add(s.diagnoseAfter())) {
		downBefore = slices.Clone(before.Unready)
	}
	absent := max(0, int(s.Rollout.Replicas-pods.Ready)-len(pods.Unready))
	identities := make([]string, absent)
	for _, pod := range pods.Unready {
		identities = append(identities, pod.Identity)
		names = append(names, pod.Pod)
	}
	if absent > 0 {
		names = append(names, fmt.Sprintf("%d not created", absent))
	}
	newlyDown := len(identities)
	for _, identity := range identities {
		if i := slices.Index(downBefore, identity); i >= 0 {
			downBefore = slices.Delete(downBefore, i, i+1)
			newlyDown = newlyDown - 1
		}
	}
	if newlyDown > added {
		return nil
	}
	return names
}

// onlyHighestOrdinalsUnready reports whether only the Pods with the highest ordinals are not ready, as after scaling up.
func onlyHighestOrdinalsUnready(pods []freshness.Pod) bool {
	ordered := slices.SortedFunc(slices.Values(pods), func(a, b freshness.Pod) int {
		return cmp.Or(cmp.Compare(len(a.Name), len(b.Name)), cmp.Compare(a.Name, b.Name))
	})
	first := slices.IndexFunc(ordered, func(pod freshness.Pod) bool { return pod.NotReady })
	return first < 0 || !slices.ContainsFunc(ordered[first:], func(pod freshness.Pod) bool { return !pod.NotReady })
}
