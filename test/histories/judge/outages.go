package judge

import (
	"fmt"
	"slices"
	"time"
)

const (
	// patience is how long a healthy Pod may take to become ready, and longestStart how long any Pod may.
	patience, longestStart = 2 * time.Minute, 5 * time.Minute
	// betweenCrashes is how long a Pod that has crashed has to be ready before it certainly serves.
	betweenCrashes = time.Minute
)

// noSilentOutage: each command and the gauge report a workload that is down, and none that serves or has a healthy start.
func (t *Trace) noSilentOutage() (broken []string) {
	for _, q := range t.Questions {
		for _, report := range q.Reports {
			fail := func(is, says string) {
				broken = append(broken, fmt.Sprintf("No silent outage: %s %s at %s, and %s %s",
					q.Name, is, clock(q.At), report.Command, says))
			}
			switch {
			case !report.Down && t.isDown(q.Workload, q.At):
				fail("is down", "does not say so")
			case report.Down && t.serves(q.Workload, q.At):
				fail("serves", "says that it is down")
			case report.Down && t.startsWell(q.Workload, q.At):
				fail("is starting", "says that it is down")
			}
		}
	}
	for _, scrape := range t.Scrapes {
		broken = append(broken, t.checkScrape(scrape)...)
	}
	return broken
}

func (t *Trace) checkScrape(scrape Scrape) (broken []string) {
	least := map[string]int{}
	most := map[string]int{}
	var namespaces []string
	for _, s := range scrape.All {
		namespaces = append(namespaces, s.Namespace)
		if t.isDown(s.Workload, scrape.At) {
			least[s.Namespace]++
		}
		if !t.serves(s.Workload, scrape.At) && !t.startsWell(s.Workload, scrape.At) {
			most[s.Namespace]++
		}
	}
	slices.Sort(namespaces)
	for _, in := range slices.Compact(namespaces) {
		if counted := scrape.Down[in]; counted < least[in] || counted > most[in] {
			broken = append(broken, fmt.Sprintf("No silent outage: at %s the gauge counts %d in %s, want %d to %d",
				clock(scrape.At), counted, in, least[in], most[in]))
		}
	}
	return broken
}

// Outages counts the questions about a workload that every command had to report, and those about a healthy start.
func (t *Trace) Outages() (down, starting int) {
	for _, q := range t.Questions {
		if t.isDown(q.Workload, q.At) {
			down++
		} else if t.startsWell(q.Workload, q.At) {
			starting++
		}
	}
	return down, starting
}

// isDown reports whether a workload wants Pods, none has been ready lately, and one of them is evidently not just starting.
func (t *Trace) isDown(w Workload, at time.Time) bool {
	from := t.lately(at).from
	inTrouble := func(p Pod) bool {
		_, fails := t.FailedStarts[p.UID]
		neverReady := fails && !slices.ContainsFunc(t.Starts, func(s Start) bool {
			return s.Workload == w.Name && s.CreatedAt.Equal(p.CreatedAt) && from.Sub(s.At) <= patience
		})
		scheduled := !p.ScheduledAt.IsZero() && p.ScheduledAt.Before(from)
		shown := p.Crashed || p.FollowsCrash || p.WasReady || neverReady || from.Sub(p.ScheduledAt) > longestStart+patience
		return scheduled && shown
	}
	return w.WantsPods && slices.ContainsFunc(running(w.Pods), inTrouble) && !t.servedDuring(w, t.lately(at))
}

func (t *Trace) servedDuring(w Workload, during span) bool {
	return slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		lasts := s.Until.IsZero() || !s.Until.Before(during.from)
		return s.Workload == w.Name && lasts && !s.From.After(during.until)
	})
}

// serves reports whether one Pod has been ready all the time lately, and for longer than between two crashes. A ready Pod that terminates,
// or has lost its node, leaves that open.
func (t *Trace) serves(w Workload, at time.Time) bool {
	from := t.lately(at).from
	doubtful := slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.NodeDown || p.Terminating })
	return !doubtful && slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		lasts := s.Until.IsZero() || s.Until.After(at)
		proven := !s.AfterCrash || from.Sub(s.From) > betweenCrashes
		return s.Workload == w.Name && s.From.Before(from) && lasts && proven
	})
}

// startsWell reports whether a workload has no ready Pod, and its Pods are young and sound, or have only just stopped serving.
func (t *Trace) startsWell(w Workload, at time.Time) bool {
	young := at.Add(-patience + settleTime)
	starting := running(w.Pods)
	unsound := func(p Pod) bool {
		return p.WasReady || p.Crashed || p.FollowsCrash || p.NodeDown || p.CannotStart || p.CreatedAt.Before(young)
	}
	if len(starting) > 0 {
		return !slices.ContainsFunc(starting, unsound)
	}
	stopsWell := !slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.NodeDown || p.DeletedAt.Before(young) })
	return len(w.Pods) > 0 && stopsWell
}
