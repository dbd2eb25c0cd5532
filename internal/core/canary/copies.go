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

// trial returns the trial of a change of the own copy among all namespaces. It has no canary if no namespace can try that content.
func (c Copies) trial(self ID, source deps.Source, at time.Time, q Question) Trial {
	trial := Trial{Source: source, ToPass: c.Policy.Canaries, AtOnce: c.Policy.Canaries, SharedBy: c.Policy.Name, Outsider: !c.Own.Supplies}
	if c.Unseen {
		return trial
	}
	trial.Peers = peersOf(c.candidates(at), self, source, q)
	// Content that returns gets a new try, and waits for no slower copy: it is usually a rollback.
	_, returned := c.Own.Record.LastHad(c.Own.Record.Fingerprint)
	if !returned {
		trial.Peers = append(trial.Peers, c.formerTries(source, q)...)
	}
	// Content that only one namespace has is that namespace's own change. A workload that is down has nothing to lose.
	untried := trial.Outsider && !slices.ContainsFunc(trial.Peers, func(p Peer) bool { return p.State != Aside })
	if isCopied := len(c.withOwnContent()) > 1; untried && isCopied && q.Available && !returned {
		trial.Peers = c.behind()
	}
	followers := c.followersOf(self)
	for i := range trial.Peers {
		peer := &trial.Peers[i]
		peer.Designated = c.Policy.RestrictsCanaries()
		peer.Labelled = peer.Labelled && !slices.Contains(followers, peer.ID)
	}
	return trial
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
		found = append(found, Shared{other.Record.Keys, other.Consumers}.candidates(cmp.Or(date, other.Record.ChangedAt))...)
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
		peer.State, peer.TriedAt = Failed, cmp.Or(peer.TriedAt, began)
		passed := record.Served && record.EndedAt.Time.Before(span.Until)
		if passed || q.waives(c.Request) {
			peer.State = Passed
			break
		}
	}
	return peer
}

// behind lists the possible canaries whose copy still has content that the own copy had earlier.
func (c Copies) behind() (peers []Peer) {
	for _, other := range c.All {
		if _, isEarlier := c.Own.Record.LastHad(other.Record.Fingerprint); !isEarlier {
			continue
		}
		for i := range other.Consumers {
			if consumer := &other.Consumers[i]; consumer.Rollout.Replicas > 0 && !consumer.lends() {
				peers = append(peers, consumer.in(Behind))
			}
		}
	}
	return peers
}
