package schedule_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
)

func freeze(from, until, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: from, Until: until, TimeZone: zone}
}

func TestAWindowWithDatesHappensOnce(t *testing.T) {
	const berlin, first, last = "Europe/Berlin", "2026-06-01 00:00 +0000", "2029-01-01 00:00 +0000"
	for name, tc := range map[string]struct {
		window   v1alpha1.Window
		from, to string
	}{
		"the last day is included":      {freeze("2026-12-20", "2027-01-04", berlin), "2026-12-20 00:00 +0100", "2027-01-05 00:00 +0100"},
		"one day of 25 hours":           {freeze("2026-10-25", "2026-10-25", berlin), "2026-10-25 00:00 +0200", "2026-10-26 00:00 +0100"},
		"a day without a midnight":      {freeze("2026-09-06", "2026-09-06", "America/Santiago"), "2026-09-06 01:00 -0300", "2026-09-07 00:00 -0300"},
		"times of day":                  {freeze("2026-12-20T18:00:00", "2027/1/4 8:00", berlin), "2026-12-20 18:00 +0100", "2027-01-04 08:00 +0100"},
		"an offset wins over the zone":  {freeze("2026-12-20T18:00Z", "2027-01-04T08:00:00-05:00", berlin), "2026-12-20 18:00 +0000", "2027-01-04 08:00 -0500"},
		"a repeated and a skipped time": {freeze("2026-10-25 02:30", "2027-03-28 02:30", berlin), "2026-10-25 02:30 +0200", "2027-03-28 03:00 +0200"},
		"no start":                      {freeze("", "2027-01-04", ""), first, "2027-01-05 00:00 +0000"},
		"no end":                        {freeze("2026-12-20", "", ""), "2026-12-20 00:00 +0000", last},
		"a duration":                    {v1alpha1.Window{Kind: v1alpha1.WindowDeny, From: "2026-12-20", Duration: "1w"}, "2026-12-20 00:00 +0000", "2026-12-27 00:00 +0000"},
	} {
		t.Run(name, func(t *testing.T) {
			s := parse(t, tc.window)
			from := in(t, tc.from)
			to := in(t, tc.to)
			got, _ := s.DenyPeriods().Openings(in(t, first), in(t, last))
			if diff := cmp.Diff([]schedule.Span{{From: from, To: to}}, got); diff != "" {
				t.Errorf("(-want +got)\n%s", diff)
			}
			opening := s.NextOpening(from)
			wrongTime := opening.Found && !opening.At.Equal(to)
			if opening.Never != (tc.to == last) || wrongTime {
				t.Errorf("opens %+v", opening)
			}
		})
	}
}

// The search skips days that look like a closed day. The day of a window with dates looks like no other.
func TestTheSearchFindsADateAmongBusyDays(t *testing.T) {
	s := parse(t, allow("0 * * * *", "10m", ""), deny("0 * * * *", "10m", ""),
		v1alpha1.Window{Kind: v1alpha1.WindowAllow, From: "2026-12-10 08:00", Until: "2026-12-10 08:05"},
		v1alpha1.Window{Kind: v1alpha1.WindowAllow, From: "2026-12-20 08:00", Until: "2026-12-20 09:00"})
	if got := s.NextOpening(in(t, "2026-12-01 00:00 +0000")); !got.At.Equal(in(t, "2026-12-20 08:10 +0000")) {
		t.Errorf("opens %+v", got)
	}
}

func TestAFreezeExtendsThroughAdjacentFreezes(t *testing.T) {
	s := parse(t, freeze("2026-12-20", "2026-12-31", ""), freeze("2027-01-01", "2027-01-04 08:00", ""), freeze("2027-06-01", "", ""))
	for at, want := range map[string]string{
		"2026-12-20 00:00 +0000": "frozen until 2027-01-04 08:00 (UTC)",
		"2027-01-04 08:00 +0000": "",
		"2027-06-01 00:00 +0000": "frozen until further notice",
	} {
		if got := s.DescribeFreeze(in(t, at)); got != want {
			t.Errorf("%s: %q, want %q", at, got, want)
		}
	}
}

// Without its last Allow window a schedule is always open.
func TestWarningsNeverSuggestRemovingTheLastAllowWindow(t *testing.T) {
	once := v1alpha1.Window{Kind: v1alpha1.WindowAllow, Until: "2026-12-20"}
	end := in(t, "2026-12-21 00:00 +0000")
	const over = "the Allow window until the end of 2026-12-20 (UTC) has ended; "
	got := [][]string{parse(t, once).EndedWindowWarnings(end.Add(-time.Second)), parse(t, once).EndedWindowWarnings(end), parse(t, allow("@daily", "1h", ""), once).EndedWindowWarnings(end)}
	want := [][]string{nil, {"spec.schedule.windows[0]: " + over + "restarts wait until you add another Allow window"}, {"spec.schedule.windows[1]: " + over + "you can remove it"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got)\n%s", diff)
	}
}
