package judge

import (
	"fmt"
	"slices"
	"time"
)

// noSilentOutage: each command and the gauge report a workload that is down, and none that serves. Only explain has to report a workload
// whose last restart has succeeded.
func (t *Trace) noSilentOutage() (broken []string) {
	for _, q := range t.Questions {
		for _, report := range q.Reports {
			due := report.Command == Explain || !t.restartSucceeded(q.Subject, q.At)
			switch {
			case !report.Down && due && t.isDown(q.Workload, q.At):
				broken = append(broken, fmt.Sprintf("No silent outage: %s is down at %s, and %s does not say so",
					q.Name, clock(q.At), report.Command))
			case report.Down && t.serves(q.Workload, q.At):
				broken = append(broken, fmt.Sprintf("No silent outage: %s serves at %s, and %s says that it is down",
					q.Name, clock(q.At), report.Command))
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
		if t.isDown(s.Workload, scrape.At) && !t.restartSucceeded(s, scrape.At) {
			least[s.Namespace]++
		}
		if !t.serves(s.Workload, scrape.At) {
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

// Outages counts the questions about a workload that every command had to report.
func (t *Trace) Outages() (n int) {
	for _, q := range t.Questions {
		if t.isDown(q.Workload, q.At) && !t.restartSucceeded(q.Subject, q.At) {
			n++
		}
	}
	return n
}

func (t *Trace) restartSucceeded(s Subject, at time.Time) bool {
	return t.lately(at).has(s.SuccessShownAt) || t.count(s.Name, t.lately(at), DeletedRequest) > 0
}

// isDown reports whether a workload has wanted Pods lately, and none has been ready.
func (t *Trace) isDown(w Workload, at time.Time) bool {
	during := t.lately(at)
	wanted := slices.ContainsFunc(running(w.Pods), func(p Pod) bool { return !p.ScheduledAt.IsZero() && p.ScheduledAt.Before(during.from) })
	return w.WantsPods && wanted && !slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		over := !s.Until.IsZero() && s.Until.Before(during.from)
		return s.Workload == w.Name && !s.From.After(at) && !over
	})
}

// serves reports whether one Pod has been ready all the time lately. A ready Pod that terminates, or has lost its node, leaves that open.
func (t *Trace) serves(w Workload, at time.Time) bool {
	during := t.lately(at)
	doubtful := slices.ContainsFunc(w.Pods, func(p Pod) bool { return p.NodeDown || p.Terminating })
	return !doubtful && slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		lasts := s.Until.IsZero() || s.Until.After(at)
		return s.Workload == w.Name && s.From.Before(during.from) && lasts
	})
}
