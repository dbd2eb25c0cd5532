package canary

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// InOtherNamespace stands for a canary that a request must not name.
const InOtherNamespace = "a canary in another namespace"

// Copies are the sources of one name in the namespaces of a cluster policy that lists that name in sharedSources.
type Copies struct {
	Policy policy.Policy
	// Own is the copy that the workload being checked uses. All includes Own.
	Own Copy
	All []Copy
	// Forbidden is true if the contents cannot be compared. Own and All are then empty.
	Forbidden bool
}

// Copy is the source in one namespace.
type Copy struct {
	Record *sourcerecord.Record
	// InCanaryNamespace is true if canaries may come from the namespace. Only then does Consumers hold the consumers under the policy.
	InCanaryNamespace bool
	Consumers         []Consumer
}

// sharedGroup returns the group, across all namespaces, for a change of the own copy. The group has no canary if the namespace may choose
// its own canaries.
func (p *Peers) sharedGroup(c Copies, source sourceref.Source, at time.Time, input Input) Group {
	group := Group{
		Source: source, Required: c.Policy.Canaries, MaxConcurrent: c.Policy.Canaries,
		SharedBy: c.Policy.Name, OutsideCanaryNamespaces: !c.Own.InCanaryNamespace,
	}
	if c.Forbidden {
		return group
	}
	candidates := c.candidates(at)
	group.Peers = p.peersOf(candidates, source, input)
	earlier, reverted := c.Own.Record.LastPeriodWith(c.Own.Record.Fingerprint)
	if !reverted { // After a revert, the content gets a new attempt.
		group.Peers = append(group.Peers, c.earlierAttempts(source, input)...)
	}
	// KICK loses the evidence of a failure if the canary, its request or its copy is deleted. So copied content needs evidence that a
	// canary has passed, unless the workload has run with that content before, or is down and has nothing to lose.
	noAttempts := group.OutsideCanaryNamespaces && !slices.ContainsFunc(group.Peers, func(p Peer) bool { return p.State != NotAffected })
	isRollback := reverted && p.ranWithContent(earlier, c.Own.Record, source, input)
	needsEvidence := input.Available && !isRollback
	if noAttempts && needsEvidence && c.isCopied() {
		group.Peers = p.freshPeers(candidates, group.Peers, source, c.Policy.CanarySoak, input.Now)
		if len(group.Peers) == 0 {
			group.Peers = c.outdatedPeers()
		}
	}
	waiting := c.blockedByConsumer()
	for i := range group.Peers {
		peer := &group.Peers[i]
		peer.InCanaryNamespace = c.Policy.HasCanaryNamespaces()
		peer.HasCanaryLabel = peer.HasCanaryLabel && !slices.Contains(waiting, peer.ID)
	}
	return group
}

// isCopied reports whether another copy has the own copy's content, or has had it. Any other content is the namespace's own change.
func (c Copies) isCopied() bool {
	return len(c.withOwnContent()) > 1 || slices.ContainsFunc(c.All, func(other Copy) bool {
		_, had := other.Record.LastPeriodWith(c.Own.Record.Fingerprint)
		return had && other.Record != c.Own.Record
	})
}

// ranWithContent reports whether the workload being checked ran with the content of an earlier period: the source had that content at its
// first read, or KICK restarted the workload successfully with it.
func (p *Peers) ranWithContent(earlier sourcerecord.Span, record *sourcerecord.Record, source sourceref.Source, input Input) bool {
	return earlier.Since.Equal(record.FirstReadAt) || slices.ContainsFunc(p.BySource[source].Consumers, func(c Consumer) bool {
		return c.ID == p.Self && c.outcomeWithin(earlier, source, input).State == Passed
	})
}

// blockedByConsumer lists the workloads that wait for a failed canary among the consumers of the copies. Their canary labels are ignored,
// or nobody could try a fix: a labelled workload whose copy came late would wait for that canary, and all others would wait for the label.
func (c Copies) blockedByConsumer() (blocked []ID) {
	var consumers []Consumer
	for _, other := range c.All {
		consumers = append(consumers, other.Consumers...)
	}
	for _, consumer := range consumers {
		if consumer.stage() != requeststatus.BlockedExternally || consumer.Request.Status.Gate == nil || !consumer.HasCanaryLabel {
			continue
		}
		gate := consumer.Request.Status.Gate
		isItsCanary := func(other Consumer) bool {
			if other.Namespace == consumer.Namespace {
				return other.String() == gate.Canary
			}
			return other.UID == gate.CanaryUID
		}
		if slices.ContainsFunc(consumers, isItsCanary) {
			blocked = append(blocked, consumer.ID)
		}
	}
	return blocked
}

func (c Copies) withOwnContent() []Copy {
	return slices.DeleteFunc(slices.Clone(c.All), func(other Copy) bool {
		return !bytes.Equal(other.Record.Fingerprint, c.Own.Record.Fingerprint)
	})
}

// candidates lists the consumers of the copies that have the own copy's content. Each copy has its own timestamp for the keys of a
// change.
func (c Copies) candidates(at time.Time) (found []candidate) {
	for _, other := range c.withOwnContent() {
		var changedAt time.Time
		for _, key := range c.Own.Record.Keys {
			if inCopy, known := other.Record.Keys.Get(key.Name); known && key.ChangedAt.Equal(at) {
				changedAt = timeutil.Latest(changedAt, inCopy.ChangedAt)
			}
		}
		for _, inCopy := range (SourceConsumers{other.Record.Keys, other.Consumers}).candidates(cmp.Or(changedAt, other.Record.ChangedAt)) {
			inCopy.sameContentPeriods = other.Record.SameContentPeriods(inCopy.Reference)
			found = append(found, inCopy)
		}
	}
	return found
}

// earlierAttempts lists the workloads that tried the content before their copy changed again. A fix may reach the canary's copy an hour
// before the other copies, and must not unblock the bad content that those copies still have.
func (c Copies) earlierAttempts(source sourceref.Source, input Input) (peers []Peer) {
	for _, other := range c.All {
		span, had := other.Record.LastPeriodWith(c.Own.Record.Fingerprint)
		if !had || bytes.Equal(other.Record.Fingerprint, c.Own.Record.Fingerprint) {
			continue
		}
		for i := range other.Consumers {
			consumer := &other.Consumers[i]
			if consumer.HasCanaryLabel || other.Record.Keys.AffectedByChange(consumer.Reference, span.Since) {
				peers = append(peers, consumer.outcomeWithin(span, source, input))
			}
		}
	}
	return peers
}

// outcomeWithin returns the result of the consumer's restarts during a period. A restart that ended after the period does not pass,
// because the next content may have fixed it.
func (c *Consumer) outcomeWithin(span sourcerecord.Span, source sourceref.Source, input Input) Peer {
	peer := c.asPeer(NotAffected)
	if c.Request == nil {
		return peer
	}
	for _, record := range slices.Backward(c.restarts()) {
		// The ends of the span come from the API server's clock, in whole seconds, so a quick restart may seem to lie outside.
		began := record.StartedAt.Time
		within := !began.Before(span.Since) && began.Before(span.Until)
		named := requeststatus.Changes(record.Sources)[source].Equal(span.Since)
		withoutSoak := peer.State == NotAffected && c.servedWithoutSoak(&record)
		counts := within && !withoutSoak
		if !named && !counts {
			continue
		}
		peer.State = Failed
		peer.RestartedAt = cmp.Or(peer.RestartedAt, began)
		peer.CopyChangedAgain = true
		passed := record.Result == v1alpha1.ReasonSucceeded && record.Served && record.EndedAt.Time.Before(span.Until)
		if passed || input.hasProceed(c.Request) {
			peer.State = Passed
			break
		}
	}
	return peer
}

// outdatedPeers lists the workloads that could try the content once their copy has it. If there is none, a peer without a name is the
// placeholder.
func (c Copies) outdatedPeers() (peers []Peer) {
	for _, other := range c.All {
		for i := range other.Consumers {
			if consumer := &other.Consumers[i]; consumer.Rollout.Replicas > 0 && !consumer.isReferenced() {
				peers = append(peers, consumer.asPeer(CopyOutdated))
			}
		}
	}
	if len(peers) == 0 {
		return []Peer{{State: CopyOutdated}}
	}
	return peers
}
