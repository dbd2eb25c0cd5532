package canary

import (
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/progress"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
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
		end := soakEnd(c.withContent(p.Pods[c.ID], source), soak)
		fresh = append(fresh, p.withStateOfPods(c.asPeer(Restarting), end, now))
	}
	return fresh
}

// withStateOfPods returns a peer that has passed if the soak of its Pods is over, and none of them crashes.
func (p *Peers) withStateOfPods(peer Peer, soakEndsAt, now time.Time) Peer {
	pods, listed := p.Pods[peer.ID]
	peer.State = Restarting
	peer.NeedsPodList = !listed
	peer.SoakEndsAt = soakEndsAt
	peer.Crashing = slices.ContainsFunc(pods, func(pod freshness.Pod) bool { return pod.Crashing })
	soaked := !soakEndsAt.IsZero() && !now.Before(soakEndsAt)
	if soaked && !peer.Crashing {
		peer.State = Passed
	}
	return peer
}

// Unsoaked lists the consumers within the namespace whose state may depend on their Pods. The peers may be nil.
func (p *Peers) Unsoaked() (peers []Peer) {
	if p == nil {
		return nil
	}
	for _, shared := range p.BySource {
		for _, c := range shared.Consumers {
			listed := slices.ContainsFunc(peers, func(peer Peer) bool { return peer.ID == c.ID })
			if c.participates() && c.servesUnsoaked() && !listed {
				peers = append(peers, Peer{ID: c.ID, NeedsPodList: true})
			}
		}
	}
	return peers
}

// withContent leaves out the Pods that prove nothing because they are older than the content, such as those below a partition.
func (c candidate) withContent(pods []freshness.Pod, source sourceref.Source) []freshness.Pod {
	if c.TrustedByAdoption {
		return pods
	}
	return slices.DeleteFunc(slices.Clone(pods), func(pod freshness.Pod) bool {
		hasSameContent := slices.ContainsFunc(c.sameContentPeriods, func(period sourcerecord.Span) bool {
			since := period.Since.Truncate(time.Second) // The timestamps of Pods have whole seconds.
			return !pod.ScheduledAt.Before(since) && pod.ScheduledAt.Before(period.Until)
		})
		return freshness.ReadBefore(source, c.changedAt, []freshness.Pod{pod}) && !hasSameContent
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

// servesUnsoaked reports whether the consumer has rolled out, and its history does not show that its Pods have stayed ready. For example, a
// failed canary is scaled to zero, which ends its request, and is then scaled up again.
func (c *Consumer) servesUnsoaked() bool {
	if c.Request == nil || !c.Rollout.Complete || c.Policy.CanarySoak() == 0 {
		return false
	}
	history := c.Request.Status.History
	return len(history) > 0 && !history[0].Served
}

// soakEnd returns when the Pods of such a consumer will have completed the soak of a restart. It is now if they have.
func (c *Consumer) soakEnd(pods []freshness.Pod, now time.Time) time.Time {
	current := progress.Rollout{State: rollout.State{Replicas: c.Rollout.Replicas}, Snapshot: freshness.Snapshot{Pods: pods}, Now: now}
	soak := current.Soak(c.Policy.CanarySoak(), c.Request.Status.CurrentRollout.Before, false)
	return cmp.Or(soak.EndsAt, now)
}
