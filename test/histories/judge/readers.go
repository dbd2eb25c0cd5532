package judge

import (
	"fmt"
	"slices"
	"time"
)

// checkDuration is how far the last check of a wait can lie before its exit.
const checkDuration = time.Second

// liveReaders: when a strict wait exits with 0, each workload that reads the new value and wants Pods has a ready one.
func (t *Trace) liveReaders() (broken []string) {
	check := func(w Workload, at time.Time) {
		if w.WantsPods && !t.hadReadyPod(w.Name, span{at.Add(-checkDuration), at}) {
			broken = append(broken, fmt.Sprintf("Live readers: a wait exits with 0 at %s, and %s has no ready Pod", clock(at), w.Name))
		}
	}
	for _, r := range t.Revocations {
		for _, w := range r.All {
			if slices.ContainsFunc(w.Uses, func(use Use) bool { return t.readsRotatedKey(r.Rotation, use) }) {
				check(w, r.At)
			}
		}
	}
	for _, d := range t.Deliveries {
		check(d.Workload, d.At)
	}
	return broken
}

// readsRotatedKey reports whether a use covers the key of a copy, or a key in which the search before the change has seen the old value.
func (t *Trace) readsRotatedKey(r Rotation, use Use) bool {
	ofCopy := slices.Contains(r.Copies, use.Source) && use.covers(r.Key)
	hadOld := r.LookedBefore && r.hasOld(Read{use, t.lastWrite(use.Source, r.StartedAt.Add(-time.Nanosecond)).Content})
	return ofCopy || hadOld
}

func (t *Trace) hadReadyPod(workload string, during span) bool {
	return slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		lasts := s.Until.IsZero() || s.Until.After(during.from)
		return s.Workload == workload && !s.From.After(during.until) && lasts
	})
}
