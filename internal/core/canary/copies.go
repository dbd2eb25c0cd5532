package canary

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// InOtherNamespace is the placeholder for a canary that a request must not name. Plugins of all versions replace it in stored messages
// for a user who may know the name, so it must not change.
const InOtherNamespace = "a canary in another namespace"

// Copies are the sources of one name in the namespaces of a cluster policy that lists that name in sharedSources.
type Copies struct {
	Policy policy.Policy
	// Own is the copy that the workload being checked uses. All includes Own.
	Own Copy
	All []Copy
	// Former are the copies in namespaces that have supplied canaries, and were deleted or relabeled since. They have only their trials.
	Former []Copy
	// Forbidden is true if the contents cannot be compared. Own and All are then empty.
	Forbidden bool
}

// Copy is the source in one namespace.
type Copy struct {
	Record *sourcerecord.Record
	// InCanaryNamespace is true if canaries may come from the namespace. Only then is SourceConsumers set, with the consumers under
	// the policy.
	InCanaryNamespace bool
	SourceConsumers
}

// changeKind says whether the own copy has had its content before.
type changeKind int

const (
	// firstAttempt: the copy has not had the content before.
	firstAttempt changeKind = iota
	// rollback: the copy returns to content that a canary has passed, or that KICK found at its first read.
	rollback
	// secondAttempt: the copy returns to content that has never passed.
	secondAttempt
)

func (c Copies) changeKind(input Input) changeKind {
	switch earlier, had := c.Own.Record.LastPeriodWith(c.Own.Record.Fingerprint); {
	case !had:
		return firstAttempt
	case earlier.Since.Equal(c.Own.Record.FirstReadAt), slices.ContainsFunc(c.earlierCanaries(input), Peer.passed):
		return rollback
	default:
		return secondAttempt
	}
}

// sharedGroup returns the group, across all namespaces, for a change of the own copy. The group has no canary if the namespace may choose
// its own canaries.
func (p *Peers) sharedGroup(c Copies, source sourceref.Source, at time.Time, input Input) Group {
	group := Group{
		Change: Change{source, at}, Required: c.Policy.Canaries, MaxConcurrent: c.Policy.Canaries,
		SharedBy: c.Policy.Name, OutsideCanaryNamespaces: !c.Own.InCanaryNamespace,
	}
	if c.Forbidden {
		return group
	}
	candidates := c.candidates(at)
	group.Peers = slices.Concat(p.peersOf(candidates, source, input), c.lostCanaries(at, input), c.earlierResults(candidates, input))
	if c.awaitsCanaryNamespaces(group.Peers, input) {
		group.Peers = c.expectedCanaries(group.Peers)
	}
	waiting := c.blockedByConsumer()
	for i := range group.Peers {
		peer := &group.Peers[i]
		peer.InCanaryNamespace = c.Policy.HasCanaryNamespaces()
		peer.HasCanaryLabel = peer.HasCanaryLabel && !slices.Contains(waiting, peer.ID)
	}
	return group
}

// lostCanaries lists the canaries that are gone, of the copies that have the own copy's content.
func (c Copies) lostCanaries(at time.Time, input Input) (peers []Peer) {
	for _, other := range c.withOwnContent(slices.Concat(c.All, c.Former)) {
		peers = append(peers, other.lostCanaries(sourcerecord.Span{Since: c.timeIn(other, at)}, input)...)
	}
	return peers
}

// earlierResults lists the earlierCanaries that still count. A second attempt starts afresh. If no candidate is left to make it, the
// failures in deleted namespaces stand.
func (c Copies) earlierResults(candidates []candidate, input Input) []Peer {
	switch how := c.changeKind(input); {
	case how == firstAttempt:
		return c.earlierCanaries(input)
	case how == secondAttempt && len(candidates) == 0:
		return Copies{Own: c.Own, Former: c.Former}.earlierCanaries(input)
	default:
		return nil
	}
}

// awaitsCanaryNamespaces reports whether the workload being checked has to wait although none of its peers tries the content.
func (c Copies) awaitsCanaryNamespaces(peers []Peer, input Input) bool {
	hasCanary := slices.ContainsFunc(peers, func(peer Peer) bool { return peer.State != NotAffected })
	hasNothingToLose := !input.Available
	switch {
	case c.Own.InCanaryNamespace, hasCanary, hasNothingToLose, c.changeKind(input) == rollback:
		return false
	default:
		return c.isCopied()
	}
}

// isCopied reports whether another copy has the own copy's content, or has had it. Any other content is the namespace's own change.
func (c Copies) isCopied() bool {
	return len(c.withOwnContent(c.All)) > 1 || slices.ContainsFunc(c.All, func(other Copy) bool {
		_, had := other.Record.LastPeriodWith(c.Own.Record.Fingerprint)
		return had && other.Record != c.Own.Record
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
		if consumer.HasCanaryLabel && slices.ContainsFunc(consumers, consumer.blockedByCanary) {
			blocked = append(blocked, consumer.ID)
		}
	}
	return blocked
}

func (c Copies) withOwnContent(copies []Copy) []Copy {
	return slices.DeleteFunc(slices.Clone(copies), func(other Copy) bool {
		return !bytes.Equal(other.Record.Fingerprint, c.Own.Record.Fingerprint)
	})
}

// timeIn returns when another copy with the same content got the keys that the own copy got at the given time.
func (c Copies) timeIn(other Copy, at time.Time) (changedAt time.Time) {
	for _, key := range c.Own.Record.Keys {
		if inCopy, known := other.Record.Keys.Get(key.Name); known && key.ChangedAt.Equal(at) {
			changedAt = timeutil.Latest(changedAt, inCopy.ChangedAt)
		}
	}
	return cmp.Or(changedAt, other.Record.ChangedAt)
}

// candidates lists the consumers of the copies that have the own copy's content.
func (c Copies) candidates(at time.Time) (found []candidate) {
	for _, other := range c.withOwnContent(c.All) {
		found = append(found, other.candidates(c.timeIn(other, at))...)
	}
	return found
}

// earlierCanaries lists the workloads that tried the content before their copy changed again. A fix may reach the canary's copy an hour
// before the other copies, and must not unblock the bad content that those copies still have. A success after the fix does not count.
func (c Copies) earlierCanaries(input Input) (peers []Peer) {
	for _, other := range slices.Concat(c.All, c.Former) {
		if bytes.Equal(other.Record.Fingerprint, c.Own.Record.Fingerprint) {
			continue
		}
		// The copy may have returned to the content for a moment, too short for a trial.
		for _, span := range slices.Backward(other.Record.PeriodsWith(c.Own.Record.Fingerprint)) {
			if canaries := other.canariesDuring(span, input); len(canaries) > 0 {
				peers = append(peers, canaries...)
				break
			}
		}
	}
	return peers
}

// canariesDuring lists the workloads that tried the content of an earlier period.
func (c Copy) canariesDuring(span sourcerecord.Span, input Input) []Peer {
	peers := c.lostCanaries(span, input)
	for _, consumer := range c.Consumers {
		trials := input.counted(c.Trials.about(consumer.ID, span.Since))
		verifies := consumer.HasCanaryLabel || c.Record.Keys.AffectedByChange(consumer.Reference, span.Since)
		if len(trials) == 0 || !trials[0].Change.ChangedAt.Time.Before(span.Until) || !verifies {
			continue
		}
		peer := consumer.asPeer(Failed)
		peer.RestartedAt = trials[0].StartedAt.Time
		peer.CopyChangedAgain = true
		peer.Proceed = input.proceedIn(trials[:1])
		if trials[:1].passedBefore(span.Until) || peer.Proceed != nil {
			peer.State = Passed
		}
		peers = append(peers, peer)
	}
	return peers
}

// expectedCanaries lists the workloads whose result is missing. A peer has the content without a restart by KICK, and records its success
// after the soak. Any other consumer has to get the content first. If there is none, a peer without a name is the placeholder.
func (c Copies) expectedCanaries(peers []Peer) (expected []Peer) {
	for _, other := range c.All {
		for _, consumer := range other.Consumers {
			switch i := slices.IndexFunc(peers, func(peer Peer) bool { return peer.ID == consumer.ID }); {
			case consumer.Rollout.Replicas == 0, consumer.Rollout.AllBelowPartition, consumer.isReferenced():
			case i >= 0:
				deployed := consumer.asPeer(Restarting)
				deployed.UntriedAt = peers[i].UntriedAt
				deployed.request = peers[i].request
				expected = append(expected, deployed)
			default:
				expected = append(expected, consumer.asPeer(CopyOutdated))
			}
		}
	}
	if len(expected) == 0 {
		return []Peer{{State: CopyOutdated}}
	}
	return expected
}
