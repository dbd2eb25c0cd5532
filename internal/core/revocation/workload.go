package revocation

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Workload is one round of the wait for a workload. Package podreport says whether its Pods have the awaited changes.
type Workload struct {
	Rollout
	State rollout.State
	// Stale is true while a Pod lacks an awaited change. Such a Pod may crash because of that.
	Stale bool
	// Awaited are the sources as they were at the start of the wait. Current is nil in a round that has not read them again.
	Awaited, Current *assess.Observed
	// Removed are the sources of the start that are deleted, are no longer followed, or have left the Pod template with a rollback.
	Removed []sourceref.Source
	// Overtaken are the sources whose last write KICK had not read at the start, and that a further write has set back to what it had read.
	Overtaken []sourceref.Source
}

// CheckWorkload applies the rules for rollbacks, removals, availability and crashes.
func CheckWorkload(memory Memory, w Workload, now time.Time) (Findings, Memory) {
	c := check{Memory: memory.clone()}
	c.Memory.firstAwaited = w.Awaited.Changes.Merge(nil)
	maps.Copy(c.Memory.firstAwaited, memory.firstAwaited)
	for _, source := range w.Overtaken {
		c.note(Finding{Kind: WentBack, Source: Key{Source: source}})
	}
	c.checkUndone(w, now)
	if w.Stale {
		return c.Findings, c.Memory
	}
	if NoPodAvailable(w.State, w.Pods, now) {
		c.note(Finding{Kind: ReaderUnavailable, Owner: w.Owner})
	}
	c.checkRecovery(Key{}, w.Rollout, now)
	if seen := w.Awaited.Changes.Without(freshness.Coverage{Changes: w.Awaited.FirstReadChanges}); len(seen) > 0 {
		if w.crashesAfterDeploy(seen.Latest()) {
			c.note(Finding{Kind: RestartUnfinished, Owner: w.Owner})
		}
	}
	return c.Findings, c.Memory
}

// checkUndone notes the awaited changes that were taken back. The wait would otherwise never end, or succeed with the old value.
func (c *check) checkUndone(w Workload, now time.Time) {
	known := maps.Collect(maps.All(c.Memory.parts))
	for _, source := range w.Removed {
		if _, awaited := c.Memory.firstAwaited[source]; !awaited { // It was gone before KICK had read it.
			c.Memory.firstAwaited[source] = time.Time{}
			known[part{source: Key{Source: source}}] = time.Time{}
		}
	}
	var present []part
	for source := range c.Memory.firstAwaited {
		if !slices.Contains(w.Removed, source) {
			present = append(present, part{source: Key{Source: source}})
		}
	}
	c.Memory.parts = Removals[part](known).Next(present, now)
	for _, source := range c.Memory.firstAwaited.NewestFirst() {
		finding := Finding{Source: Key{Source: source}}
		switch removed := slices.Contains(w.Removed, source); {
		case removed && c.Memory.parts.Recent().Has(part{source: finding.Source}):
			finding.Kind = JustRemoved
		case removed:
			finding.Kind = Withdrawn
		case w.Current != nil && wentBack(c.Memory.firstAwaited[source], w.Current.Changes[source], w.Current.SameContentPeriods[source]):
			finding.Kind = WentBack
			finding.At = w.Current.Changes[source]
		default:
			continue
		}
		c.note(finding)
	}
}

// wentBack reports whether a source has changed since the awaited change, to content that it had only before that change.
func wentBack(awaited, lastChange time.Time, sameContent []sourcerecord.Span) bool {
	earlier := func(period sourcerecord.Span) bool { return period.Since.Before(awaited) }
	isAwaited := func(period sourcerecord.Span) bool { return period.Since.Equal(awaited) }
	return lastChange.After(awaited) && slices.ContainsFunc(sameContent, earlier) && !slices.ContainsFunc(sameContent, isAwaited)
}
