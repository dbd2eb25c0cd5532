package schedule_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"pgregory.net/rapid"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
)

// The schedule agrees with an evaluator that does nothing clever: it looks at every minute of the clocks.
func TestOpenAgreesWithMinuteByMinuteEvaluation(t *testing.T) {
	zones := []string{"UTC", "Europe/Berlin", "America/New_York", "Africa/Cairo", "Australia/Lord_Howe", "Asia/Kolkata", "Pacific/Apia"}
	changes := []string{"2025-03-30", "2025-10-26", "2025-03-09", "2025-11-02", "2025-04-25", "2025-10-31", "2025-04-06", "2025-10-05", "2011-12-30"}
	rapid.Check(t, func(t *rapid.T) {
		var windows []v1alpha1.Window
		for i := range rapid.IntRange(1, 3).Draw(t, "windows") {
			windows = append(windows, v1alpha1.Window{
				Kind: rapid.SampledFrom([]v1alpha1.WindowKind{v1alpha1.WindowAllow, v1alpha1.WindowDeny}).Draw(t, "kind"),
				Cron: fmt.Sprintf("%s %s * * %s",
					rapid.SampledFrom([]string{"0", "30", "*/20", "59"}).Draw(t, "minute"),
					rapid.SampledFrom([]string{"*", "0", "2", "1-3", "23"}).Draw(t, "hour"),
					rapid.SampledFrom([]string{"*", "0", "1-5"}).Draw(t, "weekday")),
				Duration: rapid.SampledFrom([]string{"1m", "45m", "3h", "26h"}).Draw(t, fmt.Sprint("duration", i)),
				TimeZone: rapid.SampledFrom(zones).Draw(t, "zone"),
			})
		}
		s, errs := schedule.Parse(windows, field.NewPath("w"))
		if len(errs) > 0 {
			t.Fatal(errs.ToAggregate())
		}
		day, _ := time.Parse("2006-01-02", rapid.SampledFrom(changes).Draw(t, "day"))
		now := day.Add(time.Duration(rapid.IntRange(-24*60, 30*60).Draw(t, "minute")) * time.Minute)

		reference := newReferenceSchedule(windows, now.Add(-30*time.Hour), now.Add(40*time.Hour))
		want := reference.open(now)
		if got := s.Open(now); got != want {
			t.Fatalf("%v: open at %s: %v, minute by minute %v", windows, now, got, want)
		}
		opening := s.NextOpening(now)
		for at := now; at.Before(now.Add(8 * time.Hour)); at = at.Add(time.Minute) {
			if reference.open(at) {
				if !opening.Found || !opening.At.Equal(at) {
					t.Fatalf("%v: from %s opens at %s (found %v), minute by minute %s", windows, now, opening.At, opening.Found, at)
				}
				return
			}
		}
		if opening.Found && opening.At.Before(now.Add(8*time.Hour)) {
			t.Fatalf("%v: from %s opens at %s, minute by minute not for hours", windows, now, opening.At)
		}
	})
}

// Days that are alike are searched once. Ten minutes are the step of all windows here, so looking that often misses nothing.
func TestSkippingSimilarDaysMissesNoOpening(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var windows []v1alpha1.Window
		for range rapid.IntRange(1, 4).Draw(t, "windows") {
			windows = append(windows, v1alpha1.Window{
				Kind: rapid.SampledFrom([]v1alpha1.WindowKind{v1alpha1.WindowDeny, v1alpha1.WindowDeny, v1alpha1.WindowAllow}).Draw(t, "kind"),
				Cron: rapid.SampledFrom([]string{"*/10", "0", "*/20", "10-50/20"}).Draw(t, "minute") + " " +
					rapid.SampledFrom([]string{"*", "0-22/2", "1-23/2", "0-11", "3"}).Draw(t, "hour") + " " +
					rapid.SampledFrom([]string{"* * *", "1-20 * *", "* 10 *", "* * 1-5", "* * 0,6"}).Draw(t, "date"),
				Duration: rapid.SampledFrom([]string{"10m", "20m", "1h", "13h", "24h", "80h"}).Draw(t, "duration"),
				TimeZone: rapid.SampledFrom([]string{"", "Europe/Berlin", "Asia/Kolkata"}).Draw(t, "zone"),
			})
		}
		s, errs := schedule.Parse(windows, nil)
		if len(errs) > 0 {
			t.Fatal(errs.ToAggregate())
		}
		now := time.Date(2025, 10, 1+rapid.IntRange(0, 30).Draw(t, "day"), rapid.IntRange(0, 23).Draw(t, "hour of the day"), 0, 0, 0, time.UTC)
		opening := s.NextOpening(now)
		if opening.Found && !s.Open(opening.At) {
			t.Fatalf("%v: not open at %s", windows, opening.At)
		}
		end := now.AddDate(0, 0, 40)
		if !opening.Never && opening.At.Before(end) {
			end = opening.At
		}
		for at := now; at.Before(end); at = at.Add(10 * time.Minute) {
			if s.Open(at) {
				t.Fatalf("%v: open at %s, and is said to open at %s (never: %t)", windows, at, opening.At, opening.Never)
			}
		}
	})
}

// referenceSchedule holds every start of every window in a span of time.
type referenceSchedule struct {
	windows []v1alpha1.Window
	starts  [][]time.Time
}

// newReferenceSchedule goes through the span minute by minute and notes what each clock shows, and what it jumps over.
func newReferenceSchedule(windows []v1alpha1.Window, from, to time.Time) referenceSchedule {
	r := referenceSchedule{windows: windows, starts: make([][]time.Time, len(windows))}
	for i, w := range windows {
		zone, _ := time.LoadLocation(w.TimeZone)
		parsed, _ := cron.ParseStandard(w.Cron)
		matches := func(wall time.Time) bool { return parsed.Next(wall.Add(-time.Second)).Equal(wall) }
		shown := wallClockOf(from.Add(-time.Minute), zone)
		for at := from; at.Before(to); at = at.Add(time.Minute) {
			wall := wallClockOf(at, zone)
			begins := matches(wall)
			for skipped := shown.Add(time.Minute); skipped.Before(wall); skipped = skipped.Add(time.Minute) {
				begins = begins || matches(skipped)
			}
			if begins {
				r.starts[i] = append(r.starts[i], at)
			}
			shown = wall
		}
	}
	return r
}

func wallClockOf(at time.Time, zone *time.Location) time.Time {
	l := at.In(zone)
	return time.Date(l.Year(), l.Month(), l.Day(), l.Hour(), l.Minute(), 0, 0, time.UTC)
}

func (r referenceSchedule) open(at time.Time) bool {
	hasAllowWindow := false
	allowed := false
	for i, w := range r.windows {
		duration, _ := time.ParseDuration(w.Duration)
		active := false
		for _, start := range r.starts[i] {
			if !start.After(at) && at.Before(start.Add(duration)) {
				active = true
			}
		}
		if w.Kind == v1alpha1.WindowDeny && active {
			return false
		}
		hasAllowWindow = hasAllowWindow || w.Kind == v1alpha1.WindowAllow
		if w.Kind == v1alpha1.WindowAllow && active {
			allowed = true
		}
	}
	return !hasAllowWindow || allowed
}

// worstCaseSchedule is a schedule of as many windows as a policy may have.
func worstCaseSchedule(t testing.TB) schedule.Schedule {
	var windows []v1alpha1.Window
	for range 16 {
		windows = append(windows, deny("*/2 * * * *", "1m", "Europe/Berlin"), deny("1-59/2 * * * *", "1m", "America/New_York"))
	}
	return parse(t, windows...)
}

// The longest search: the windows take turns each minute, and the clocks change meanwhile. Admission waits for it, and so does
// each decision for a waiting request.
func BenchmarkNextOpeningOfTheBusiestSchedule(b *testing.B) {
	s := worstCaseSchedule(b)
	now := in(b, "2026-10-25 00:30 +0000")
	for b.Loop() {
		s.NextOpening(now)
	}
}

func BenchmarkNextOpeningThatNeverComes(b *testing.B) {
	s := parse(b, deny("* * * * *", "1h", "Europe/Berlin"))
	now := in(b, "2025-12-23 12:00 +0000")
	for b.Loop() {
		s.NextOpening(now)
	}
}

func BenchmarkNextOpening(b *testing.B) {
	s := parse(b, allow("0 2 * * 1-5", "2h", "Europe/Berlin"), deny("0 0 24 12 *", "72h", ""))
	now := in(b, "2025-12-23 12:00 +0000")
	for b.Loop() {
		s.NextOpening(now)
	}
}

// Some users write "always" as a window that begins each minute. They still learn when a freeze ends.
func TestTheEndOfAFreezeIsFoundHoweverOftenAnAllowWindowBegins(t *testing.T) {
	s := parse(t, allow("* * * * *", "1h", ""), deny("0 0 24 12 *", "72h", ""))
	now := in(t, "2025-12-24 08:00 +0000")
	want := in(t, "2025-12-27 00:00 +0000")
	if got := s.NextOpening(now); !got.Found || !got.At.Equal(want) {
		t.Errorf("%+v, want an opening at %s", got, want)
	}
}

func TestTheEndOfAFreezeIsFoundHoweverOftenAnotherDenyWindowEnds(t *testing.T) {
	s := parse(t, deny("*/10 * * * *", "2m", ""), deny("0 0 20 12 *", "384h", ""))
	now := in(t, "2025-12-20 08:00 +0000")
	want := in(t, "2026-01-05 00:02 +0000")
	if got := s.NextOpening(now); !got.Found || !got.At.Equal(want) {
		t.Errorf("%+v, want an opening at %s", got, want)
	}
}
