package revocation

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"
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

// copyPart is a copy of the named source, or else one of these: its data or an expected key, which an operator may fill in after the
// creation, or the policy of one of its readers.
type copyPart struct {
	copy          Key
	data          bool
	key, policyOf string
}

func (c *check) partsOf(copies []Source) (parts []copyPart) {
	for _, source := range copies {
		if !source.Missing {
			parts = append(parts, copyPart{copy: source.Key})
		}
		if source.Timestamps.Present {
			parts = append(parts, copyPart{copy: source.Key, data: true})
		}
		for _, key := range c.goal.Expected {
			if _, present := source.Values.Comparisons[key]; present {
				parts = append(parts, copyPart{copy: source.Key, key: key})
			}
		}
		for _, rollout := range source.Rollouts {
			if rollout.Managed {
				parts = append(parts, copyPart{copy: source.Key, policyOf: rollout.Owner})
			}
		}
	}
	return parts
}

// checkRemovals notes what has just been removed, and returns the copies that lack content because of that. They are left unchecked, so
// that their memory outlasts the gap.
func (c *check) checkRemovals(scan *Scan) (incomplete sets.Set[Key]) {
	c.Memory.parts = c.Memory.parts.Next(c.partsOf(scan.Sources), scan.StartedAt)
	removed := c.Memory.parts.Recent()
	incomplete = sets.New[Key]()
	for part := range removed {
		if part.policyOf == "" {
			incomplete.Insert(part.copy)
		}
	}
	for _, key := range byNamespace(incomplete) {
		c.note(Finding{Kind: JustRemoved, Source: key})
	}
	for _, source := range scan.Sources {
		for _, rollout := range source.Rollouts {
			if removed.Has(copyPart{copy: source.Key, policyOf: rollout.Owner}) {
				c.note(Finding{Kind: JustRemoved, Source: source.Key, Owner: rollout.Owner})
			}
		}
	}
	return incomplete
}
