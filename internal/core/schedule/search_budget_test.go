package schedule

import (
	"fmt"
	"testing"
	"time"

	"github.com/robfig/cron/v3"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// withManyWindows fills a schedule with 32 windows, by repeating the given ones.
func withManyWindows(t *testing.T, windows ...v1alpha1.Window) Schedule {
	t.Helper()
	var all []v1alpha1.Window
	for i := range 32 {
		all = append(all, windows[i%len(windows)])
	}
	s, errs := Parse(all, nil)
	if len(errs) > 0 {
		t.Fatal(errs)
	}
	return s
}

func TestAYearOfEdgesEveryMinuteIsSearchedInFewSteps(t *testing.T) {
	const allow, deny, berlin = v1alpha1.WindowAllow, v1alpha1.WindowDeny, "Europe/Berlin"
	every := func(kind v1alpha1.WindowKind, cron, length, zone string) v1alpha1.Window {
		return v1alpha1.Window{Kind: kind, Cron: cron, Duration: length, TimeZone: zone}
	}
	rare := every(deny, "0 0 29 2 *", "1m", berlin)
	now := time.Date(2026, 10, 24, 0, 30, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		windows []v1alpha1.Window
		open    bool
		want    outcome
		most    int
	}{
		"always denied":       {[]v1alpha1.Window{every(allow, "* * * * *", "1m", berlin), every(deny, "* * * * *", "1m", "America/New_York")}, true, notFound, 15000},
		"always allowed":      {[]v1alpha1.Window{every(allow, "* * * * *", "1m", berlin)}, false, notFound, 15000},
		"denied alternately":  {[]v1alpha1.Window{every(deny, "*/2 * * * *", "1m", ""), every(deny, "1-59/2 * * * *", "1m", "")}, true, notFound, searchBudget},
		"allowed alternately": {[]v1alpha1.Window{every(allow, "*/2 * * * *", "1m", ""), every(allow, "1-59/2 * * * *", "1m", "")}, false, notFound, searchBudget},
		"denied alternately, beside rare windows": {append([]v1alpha1.Window{every(deny, "*/2 * * * *", "1m", ""), every(deny, "1-59/2 * * * *", "1m", "")},
			rare, rare, rare, rare, rare, rare, rare, rare, rare, rare, rare, rare, rare, rare), true, notFound, 20000},
		"alternately while the clocks change": {
			[]v1alpha1.Window{every(allow, "*/2 * * * *", "1m", berlin), every(allow, "1-59/2 * * * *", "1m", berlin)}, false, budgetExhausted, searchBudget + 32,
		},
	} {
		t.Run(name, func(t *testing.T) {
			schedules := []Schedule{withManyWindows(t, tc.windows...)}
			s := newSearch(schedules, now, searchBudget)
			if got := s.find(tc.open, now.Add(Horizon)); got != tc.want || searchBudget-s.remaining > tc.most {
				t.Errorf("outcome %d after %d evaluations, want %d after at most %d", got, searchBudget-s.remaining, tc.want, tc.most)
			}
			if _, all := schedules[0].Openings(now, now.AddDate(0, 0, 30)); !all {
				t.Error("a calendar of 30 days is incomplete")
			}
		})
	}
}

func TestAnExhaustedSearchReportsOnlyTheTimeItSearched(t *testing.T) {
	afterChange := func(minutes string) v1alpha1.Window {
		return v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: minutes + " * * * *", Duration: "1m", TimeZone: "Europe/Berlin"}
	}
	now := time.Date(2026, 10, 24, 0, 30, 0, 0, time.UTC)
	s := withManyWindows(t, afterChange("*/2"), afterChange("1-59/2"))
	if until, closes := s.NextClosing(now, now.Add(Horizon)); closes || !until.After(now) || !until.Before(now.Add(Horizon)) {
		t.Errorf("open until %s, closes: %t", until, closes)
	}
	if spans, all := newSearch([]Schedule{s}, now, 1000).openings(now.Add(day)); all || len(spans) != 1 || !spans[0].To.Before(now.Add(day)) {
		t.Errorf("%v, all: %t", spans, all)
	}
}

func TestCronSpecAgreesWithTheCronLibrary(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		one := func(values ...string) string { return rapid.SampledFrom(values).Draw(t, "field") }
		expression := fmt.Sprintf("%s %s %s %s %s", one("*", "0", "59", "*/7", "5,6,50"), one("*", "0", "23", "9-11,20", "*/5"),
			one("*", "?", "29", "31", "*/2", "1-7"), one("*", "2", "12", "*/5"), one("*", "0", "1-5", "*/2"))
		library, _ := cron.ParseStandard(expression)
		own, err := parseCron(expression)
		if err != nil {
			t.Fatal(err)
		}
		at := time.Unix(1.7e9+rapid.Int64Range(0, 1e8).Draw(t, "second"), 0).UTC()
		var gap time.Duration
		for i := range 1500 {
			next := own.next(at)
			if want := library.Next(at); !next.Equal(want) {
				t.Fatalf("%s after %s: %s, want %s", expression, at, next, want)
			}
			otherDay := i > 0 && !next.Truncate(day).Equal(at.Truncate(day))
			if next.IsZero() || otherDay {
				break
			}
			if i > 0 {
				gap = max(gap, next.Sub(at))
			}
			at = next
		}
		if gap > own.longestGap() {
			t.Fatalf("%s has a gap of %s, and claims at most %s", expression, gap, own.longestGap())
		}
	})
}
