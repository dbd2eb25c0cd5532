package canary

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Elsewhere stands for a canary that a request must not name.
const Elsewhere = "a canary in another namespace"

// Copies are the sources of one name in the namespaces of a cluster policy that lists that name in sharedSources.
type Copies struct {
	Policy policy.Policy
	// Own is the copy of the asking workload. All includes it.
	Own Copy
	All []Copy
	// Unseen is true if the contents cannot be compared. Own and All are then empty.
	Unseen bool
}

// Copy is the source in one namespace.
type Copy struct {
	Record *observation.Record
	// Supplies is true if canaries may come from the namespace. Only then Consumers holds the consumers under the policy.
	Supplies  bool
	Consumers []Consumer
}

// sharedTrial returns the trial of a change of the own copy among all namespaces. It has no canary if the namespace may choose its own.
func (p *Peers) sharedTrial(c Copies, source deps.Source, at time.Time, q Question) Trial {
	trial := Trial{Source: source, ToPass: c.Policy.Canaries, AtOnce: c.Policy.Canaries, SharedBy: c.Policy.Name, Outsider: !c.Own.Supplies}
	if c.Unseen {
		return trial
	}
	candidates := c.candidates(at)
	trial.Peers = peersOf(candidates, p.Self, source, q)
	earlier, returned := c.Own.Record.LastHad(c.Own.Record.Fingerprint)
	if !returned { // Content that returns gets a new try.
		trial.Peers = append(trial.Peers, c.formerTries(source, q)...)
	}
	// KICK may have lost the evidence of a failure with the canary, its request or its copy. So copied content needs evidence of a pass,
	// unless the workload has run on it before, or is down and has nothing to lose.
	untried := trial.Outsider && !slices.ContainsFunc(trial.Peers, func(p Peer) bool { return p.State != Aside })
	isRollback := returned && p.ranOn(earlier, c.Own.Record, source, q)
	if untried && c.isCopied() && q.Available && !isRollback {
		if trial.Peers = p.freshPeers(candidates, trial.Peers, source, c.Policy.CanarySoak, q.Now); len(trial.Peers) == 0 {
			trial.Peers = c.behind()
		}
	}
	followers := c.followersOf(p.Self)
	for i := range trial.Peers {
		peer := &trial.Peers[i]
		peer.Designated = c.Policy.RestrictsCanaries()
		peer.Labelled = peer.Labelled && !slices.Contains(followers, peer.ID)
	}
	return trial
}

// isCopied reports whether another copy has the own copy's content, or has had it. Any other content is the namespace's own change.
func (c Copies) isCopied() bool {
	return len(c.withOwnContent()) > 1 || slices.ContainsFunc(c.All, func(other Copy) bool {
		_, had := other.Record.LastHad(c.Own.Record.Fingerprint)
		return had && other.Record != c.Own.Record
	})
}

// ranOn reports whether the asking workload ran on the content of an earlier time: KICK found it there, or restarted it successfully.
func (p *Peers) ranOn(earlier observation.Span, record *observation.Record, source deps.Source, q Question) bool {
	return earlier.Since.Equal(record.FirstSight) || slices.ContainsFunc(p.Of[source].Consumers, func(c Consumer) bool {
		return c.ID == p.Self && c.triedWithin(earlier, source, q).State == Passed
	})
}

// followersOf lists the workloads of other namespaces that wait for one as their canary. Their labels do not count against it, or it
// could never try a correction: a labelled workload whose copy came late would wait for it, and it for that workload.
func (c Copies) followersOf(self ID) (followers []ID) {
	i := slices.IndexFunc(c.Own.Consumers, func(own Consumer) bool { return own.ID == self })
	for _, other := range c.All {
		for _, consumer := range other.Consumers {
			blocked := consumer.stage() == stored.Blocked && consumer.Request.Status.Gate != nil
			if i >= 0 && blocked && consumer.Request.Status.Gate.CanaryUID == c.Own.Consumers[i].UID {
				followers = append(followers, consumer.ID)
			}
		}
	}
	return followers
}

func (c Copies) withOwnContent() []Copy {
	return slices.DeleteFunc(slices.Clone(c.All), func(other Copy) bool {
		return !bytes.Equal(other.Record.Fingerprint, c.Own.Record.Fingerprint)
	})
}

// candidates lists the consumers of the copies that have the own copy's content. Each copy has its own date for the keys of a change.
func (c Copies) candidates(at time.Time) (found []candidate) {
	for _, other := range c.withOwnContent() {
		var date time.Time
		for _, key := range c.Own.Record.Keys {
			if there, known := other.Record.Keys.Of(key.Name); known && key.ChangedAt.Equal(at) {
				date = instant.Latest(date, there.ChangedAt)
			}
		}
		for _, there := range (Shared{other.Record.Keys, other.Consumers}).candidates(cmp.Or(date, other.Record.ChangedAt)) {
			there.earlier, _ = other.Record.LastHad(other.Record.Fingerprint)
			found = append(found, there)
		}
	}
	return found
}

// formerTries lists the workloads that tried the content before their copy changed again. A correction may reach the canary's copy an hour
// before the others, and must not release the bad content that those still have.
func (c Copies) formerTries(source deps.Source, q Question) (peers []Peer) {
	for _, other := range c.All {
		span, had := other.Record.LastHad(c.Own.Record.Fingerprint)
		if !had || bytes.Equal(other.Record.Fingerprint, c.Own.Record.Fingerprint) {
			continue
		}
		for i := range other.Consumers {
			consumer := &other.Consumers[i]
			if consumer.Labelled || other.Record.Keys.ReadAt(consumer.Reference, span.Since) {
				peers = append(peers, consumer.triedWithin(span, source, q))
			}
		}
	}
	return peers
}

// triedWithin says what became of the consumer's restarts during a time. The next content may have fixed one that ended later.
func (c *Consumer) triedWithin(span observation.Span, source deps.Source, q Question) Peer {
	peer := c.in(Aside)
	if c.Request == nil {
		return peer
	}
	for _, record := range slices.Backward(c.Request.Status.History) {
		// The ends of the span come from the API server's clock, in whole seconds, so a quick restart may seem to lie outside.
		began := record.StartedAt.Time
		within := !began.Before(span.Since) && began.Before(span.Until)
		named := stored.Changes(record.Sources)[source].Equal(span.Since)
		byChance := peer.State == Aside && c.servedByChance(&record)
		if counts := within && !byChance; !named && !counts {
			continue
		}
		peer.State, peer.TriedAt, peer.MovedOn = Failed, cmp.Or(peer.TriedAt, began), true
		passed := record.Served && record.EndedAt.Time.Before(span.Until)
		if passed || q.waives(c.Request) {
			peer.State = Passed
			break
		}
	}
	return peer
}

// behind lists the workloads that could try the content once their copy has it. If there is none, a peer without a name stands in.
func (c Copies) behind() (peers []Peer) {
	for _, other := range c.All {
		for i := range other.Consumers {
			if consumer := &other.Consumers[i]; consumer.Rollout.Replicas > 0 && !consumer.lends() {
				peers = append(peers, consumer.in(Behind))
			}
		}
	}
	if len(peers) == 0 {
		return []Peer{{State: Behind}}
	}
	return peers
}
