package judge

import (
	"fmt"
	"slices"
	"time"
)

// canary: once KICK has restarted one workload for some content, it restarts another for that content only after a Pod has stayed ready
// with it for the soak time.
func (t *Trace) canary() (broken []string) {
	for i, patch := range t.Patches {
		for _, use := range patch.Uses {
			write := t.lastWrite(use.Source, patch.At)
			soak, required := t.soakSince(write.At, patch.At)
			deliversIt := func(p Patch) bool { return p.At.Sub(write.At) > t.Lag && t.delivers(p.Workload, write) }
			first := slices.IndexFunc(t.Patches[:i], deliversIt)
			follows := first >= 0 && deliversIt(patch) && !slices.ContainsFunc(t.Patches[:i], func(p Patch) bool {
				return p.Name == patch.Name && p.At.After(write.At)
			})
			if required && follows && !t.served(write, soak, patch.At) && !t.excused(use.Source, t.recently(patch.At)) {
				broken = append(broken, fmt.Sprintf("Canary: %s follows %s at %s, and no Pod has stayed ready with the write to %s at %s",
					patch.Name, t.Patches[first].Name, clock(patch.At), write.Source, clock(write.At)))
			}
		}
	}
	return broken
}

// soakSince returns the shortest soak time of a period, and whether every policy of that period has required a canary.
func (t *Trace) soakSince(from, until time.Time) (soak time.Duration, required bool) {
	soak = time.Hour
	for _, policy := range t.policies(span{from.Add(-t.Lag), until}) {
		if !policy.Canary {
			return 0, false
		}
		soak = min(soak, policy.Soak)
	}
	return soak, true
}

// delivers reports whether a restart of a workload would give a container something that a write has changed.
func (t *Trace) delivers(w Workload, write Write) bool {
	before := t.lastWrite(write.Source, write.At.Add(-time.Nanosecond)).Content
	return slices.ContainsFunc(w.Pods, func(pod Pod) bool {
		return !pod.Outdated && slices.ContainsFunc(pod.Reads, func(read Read) bool {
			changed := !Read{read.Use, before}.is(write.Content)
			return read.Source == write.Source && changed && !read.is(write.Content)
		})
	})
}

// served reports whether some Pod has stayed ready with a write for the soak time. The timestamps of Pods have whole seconds, and KICK's
// clock may be wrong by as much as the lag.
func (t *Trace) served(write Write, soak time.Duration, now time.Time) bool {
	return slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		until := s.Until
		if until.IsZero() || until.After(now) {
			until = now
		}
		hasIt := slices.ContainsFunc(s.Reads, func(read Read) bool { return read.Source == write.Source && read.is(write.Content) })
		return hasIt && s.From.After(write.At) && until.Sub(s.From) >= max(0, soak-t.Lag)
	})
}
