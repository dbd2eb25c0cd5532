package freshness

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Changes holds the time of the last relevant change of each source that a policy covers.
type Changes map[sourceref.Source]time.Time

// Latest returns the time of the latest change, zero for none.
func (c Changes) Latest() time.Time {
	var latest time.Time
	for _, at := range c {
		latest = timeutil.Latest(latest, at)
	}
	return latest
}

// Without returns the changes that are not covered.
func (c Changes) Without(coverage Coverage) Changes {
	return c.filter(func(source sourceref.Source, at time.Time) bool { return !coverage.covers(source, at) })
}

// Merge returns these changes and others, each source at the later of its times.
func (c Changes) Merge(others Changes) Changes { return maps.Clone(c).Add(others) }

// Add is Merge in place, for a caller that collects the changes of many workloads. The receiver may be nil, as for append.
func (c Changes) Add(others Changes) Changes {
	if c == nil {
		c = Changes{}
	}
	for source, at := range others {
		if at.After(c[source]) {
			c[source] = at
		}
	}
	return c
}

// Backdated returns the changes with the given times, for the sources that have one.
func (c Changes) Backdated(times Changes) Changes {
	backdated := Changes{}
	for source, at := range c {
		backdated[source] = timeutil.Earliest(at, times[source])
	}
	return backdated
}

// Until returns the changes no later than the bound.
func (c Changes) Until(bound time.Time) Changes {
	return c.filter(func(_ sourceref.Source, at time.Time) bool { return !at.After(bound) })
}

func (c Changes) filter(keep func(sourceref.Source, time.Time) bool) Changes {
	kept := Changes{}
	for source, at := range c {
		if keep(source, at) {
			kept[source] = at
		}
	}
	return kept
}

// NewestFirst returns the sources from the newest change to the oldest, ties in the order of sources.
func (c Changes) NewestFirst() []sourceref.Source {
	return slices.SortedFunc(maps.Keys(c), func(a, b sourceref.Source) int { return cmp.Or(c[b].Compare(c[a]), a.Compare(b)) })
}

// Coverage is a set of changes that some Pods are known to have, with all older changes of the same sources.
type Coverage struct {
	Changes Changes
	// Through covers the sources that did not fit into Changes: their changes up to this time are covered. It is the
	// zero time where nothing was left out.
	Through time.Time
}

func (c Coverage) covers(source sourceref.Source, at time.Time) bool {
	bound := c.coveredUntil(source)
	return !bound.IsZero() && !at.After(bound)
}

// coveredUntil is the time up to which a coverage covers the changes of a source.
func (c Coverage) coveredUntil(source sourceref.Source) time.Time {
	if covered, listed := c.Changes[source]; listed {
		return covered
	}
	return c.Through
}
