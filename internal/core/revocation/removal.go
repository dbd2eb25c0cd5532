package revocation

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// RemovalGrace is how long a wait gives a removed object to return. Helm replaces a hook, and kubectl replace --force any object, by a
// deletion and a creation. A watch wakes the wait between the two, where a failure and a success would both be wrong.
const RemovalGrace = 10 * time.Second

// Removals tracks the things that a wait depends on. Each has the time at which it was first found missing, zero while it is present.
type Removals[T comparable] map[T]time.Time

// Next takes in what is present now. It forgets what has been missing for RemovalGrace, so that the wait accepts that removal.
func (r Removals[T]) Next(present []T, now time.Time) Removals[T] {
	next := Removals[T]{}
	for item, missingSince := range r {
		if missingSince = cmp.Or(missingSince, now); now.Sub(missingSince) < RemovalGrace {
			next[item] = missingSince
		}
	}
	for _, item := range present {
		next[item] = time.Time{}
	}
	return next
}

// Recent returns what is missing, and may still return.
func (r Removals[T]) Recent() sets.Set[T] {
	recent := sets.New[T]()
	for item, missingSince := range r {
		if !missingSince.IsZero() {
			recent.Insert(item)
		}
	}
	return recent
}

// part is a copy of the named source, or with inSearch a source that has had the old value. With another field set, it is something of that
// source: its data or an expected key, which an operator may fill in after the creation, or the policy of one of its readers.
type part struct {
	source         Key
	inSearch, data bool
	key, policyOf  string
}

func partsOf(source *Source, inSearch bool) (parts []part) {
	if !source.Missing {
		parts = append(parts, part{source: source.Key, inSearch: inSearch})
	}
	if source.Timestamps.Present {
		parts = append(parts, part{source: source.Key, inSearch: inSearch, data: true})
	}
	for key := range source.Values.Comparisons {
		parts = append(parts, part{source: source.Key, inSearch: inSearch, key: key})
	}
	for _, rollout := range source.Rollouts {
		if rollout.Managed {
			parts = append(parts, part{source: source.Key, inSearch: inSearch, policyOf: rollout.Owner})
		}
	}
	return parts
}

// checkRemovals notes the sources that have just lost a part. It has to follow checkOldValue, which finds the places.
func (c *check) checkRemovals(snapshot *Snapshot) {
	var present []part
	for _, source := range snapshot.Search.Sources {
		if _, isPlace := c.Memory.Places[source.Key]; isPlace {
			present = append(present, partsOf(&source, true)...)
		}
	}
	for _, source := range snapshot.Copies.Sources {
		present = append(present, partsOf(&source, false)...)
	}
	c.Memory.parts = c.Memory.parts.Next(present, timeutil.Latest(snapshot.Search.StartedAt, snapshot.Copies.StartedAt))
	removed := c.Memory.parts.Recent()
	for _, key := range sortedKeys(sourcesOf(removed, func(p part) bool { return p.policyOf == "" })) {
		c.note(Finding{Kind: JustRemoved, Source: key})
	}
	c.checkRemovedPolicies(snapshot.Search.Sources, true, removed)
	c.checkRemovedPolicies(snapshot.Copies.Sources, false, removed)
}

// checkRemovedPolicies ignores a reader that is gone, because only a reader that is left can hide an unfinished restart.
func (c *check) checkRemovedPolicies(sources []Source, inSearch bool, removed sets.Set[part]) {
	for _, source := range sources {
		for _, rollout := range source.Rollouts {
			if removed.Has(part{source: source.Key, inSearch: inSearch, policyOf: rollout.Owner}) {
				c.note(Finding{Kind: JustRemoved, InSearch: inSearch, Source: source.Key, Owner: rollout.Owner})
			}
		}
	}
}

// incompleteCopies returns the copies that have just lost content. They are left unchecked, so that their memory outlasts the gap.
func (m Memory) incompleteCopies() sets.Set[Key] {
	return sourcesOf(m.parts.Recent(), func(p part) bool { return p.policyOf == "" && !p.inSearch })
}

func sourcesOf(parts sets.Set[part], counts func(part) bool) sets.Set[Key] {
	sources := sets.New[Key]()
	for p := range parts {
		if counts(p) {
			sources.Insert(p.source)
		}
	}
	return sources
}
