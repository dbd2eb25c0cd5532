package judge

import (
	"fmt"
	"slices"
	"time"
)

// checkDuration is how far the last check of a wait can lie before its exit.
const checkDuration = time.Second

// crashFreeTime is how long a Pod that has crashed has to be ready again: a minute, by timestamps with whole seconds.
const crashFreeTime = time.Minute - time.Second

// liveReaders: when a wait exits with 0, each workload that reads the new value and wants Pods has a live one. A Pod is live while
// it is ready, except for crashFreeTime after a crash.
func (t *Trace) liveReaders() (broken []string) {
	check := func(w Workload, at time.Time) {
		if w.WantsPods && !t.hadLivePod(w.Name, at, at.Add(-checkDuration), hasCrashed) {
			broken = append(broken, fmt.Sprintf("Live readers: a wait exits with 0 at %s, and %s has no live Pod", clock(at), w.Name))
		}
	}
	for _, r := range t.Revocations {
		for _, w := range r.All {
			if t.readsNewValue(r.Rotation, w) {
				check(w, r.At)
			}
		}
	}
	for _, d := range t.Deliveries {
		check(d.Workload, d.At)
	}
	return broken
}

func (t *Trace) readsNewValue(r Rotation, w Workload) bool {
	return slices.ContainsFunc(w.Uses, func(use Use) bool { return t.readsRotatedKey(r, use) })
}

// readsRotatedKey reports whether a use covers the key of a copy, or a key in which the search before the change has seen the old value.
func (t *Trace) readsRotatedKey(r Rotation, use Use) bool {
	ofCopy := slices.Contains(r.Copies, use.Source) && use.covers(r.Key)
	hadOld := r.LookedBefore && r.hasOld(Read{use, t.lastWrite(use.Source, r.StartedAt.Add(-time.Nanosecond)).Content})
	return ofCopy || hadOld
}

func hasCrashed(s *Serving) bool { return s.AfterCrash }

// mayHaveCrashed is what the cluster shows: a Pod that is never restarted looks the same whether or not its predecessor has crashed.
func mayHaveCrashed(s *Serving) bool { return s.AfterCrash || s.NeverRestarts }

// hadLivePod reports whether some Pod has become live by one time, and has not stopped being so by another.
func (t *Trace) hadLivePod(workload string, liveBy, stillAt time.Time, crashed func(*Serving) bool) bool {
	return slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		from := s.From
		if crashed(s) {
			from = from.Add(crashFreeTime)
		}
		lasts := s.Until.IsZero() || s.Until.After(stillAt)
		return s.Workload == workload && !from.After(liveBy) && lasts
	})
}
