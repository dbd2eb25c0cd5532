package canary

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// freshPeers makes canaries of the workloads whose Pods have a change without a restart by KICK, for example after a deploy or an
// eviction. No request tracks their soak, so it is read from their Pods. peers says which of the candidates could verify the change.
func (p *Peers) freshPeers(
	candidates []candidate, peers []Peer, source sourceref.Source, soak time.Duration, now time.Time,
) (fresh []Peer) {
	for _, c := range candidates {
		isPeer := slices.ContainsFunc(peers, func(peer Peer) bool { return peer.ID == c.ID })
		if !isPeer || c.Rollout.Replicas == 0 || c.isReferenced() {
			continue
		}
		peer := c.asPeer(Restarting)
		pods, listed := p.Pods[c.ID]
		peer.NeedsPodList = !listed
		peer.SoakEndsAt = soakEnd(c.withContent(pods, source), soak)
		peer.Crashing = slices.ContainsFunc(pods, func(pod freshness.Pod) bool { return pod.Crashing })
		soaked := !peer.SoakEndsAt.IsZero() && !now.Before(peer.SoakEndsAt)
		if soaked && !peer.Crashing {
			peer.State = Passed
		}
		fresh = append(fresh, peer)
	}
	return fresh
}

// withContent leaves out the Pods that prove nothing because they are older than the content, such as those below a partition.
func (c candidate) withContent(pods []freshness.Pod, source sourceref.Source) []freshness.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod freshness.Pod) bool {
		hasSameContent := !pod.ScheduledAt.Before(c.earlier.Since) && pod.ScheduledAt.Before(c.earlier.Until)
		return freshness.ReadBefore(source, c.changedAt, []freshness.Pod{pod}) && !hasSameContent && !c.TrustedByAdoption
	})
}

// soakEnd returns when the first of the Pods will have stayed ready for the soak, zero if none is ready.
func soakEnd(pods []freshness.Pod, soak time.Duration) (end time.Time) {
	for _, pod := range pods {
		if !pod.Terminating() && !pod.StableSince.IsZero() {
			end = timeutil.Earliest(end, pod.StableSince.Add(soak+time.Second)) // The timestamps of Pods have whole seconds.
		}
	}
	return end
}
