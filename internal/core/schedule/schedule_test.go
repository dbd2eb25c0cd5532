package schedule_test

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/schedule"
)

func allow(cron, duration, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: cron, Duration: duration, TimeZone: zone}
}

func deny(cron, duration, zone string) v1alpha1.Window {
	return v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: cron, Duration: duration, TimeZone: zone}
}

func parse(t testing.TB, windows ...v1alpha1.Window) schedule.Schedule {
	t.Helper()
	parsed, errs := schedule.Parse(windows, field.NewPath("windows"))
	if len(errs) > 0 {
		t.Fatal(errs.ToAggregate())
	}
	return parsed
}

// in reads a wall-clock time with its offset, such as 2025-10-26 02:30 +0200.
func in(t testing.TB, text string) time.Time {
	t.Helper()
	at, err := time.Parse("2006-01-02 15:04 -0700", text)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

func TestOpen(t *testing.T) {
	const la, berlin = "America/Los_Angeles", "Europe/Berlin"
	overnight := allow("0 21 * * 1-5", "8h", la)
	cases := map[string]struct {
		windows []v1alpha1.Window
		open    []string
		closed  []string
	}{
		"no windows": {open: []string{"2025-10-01 12:00 +0000"}},
		"a window belongs to its start, also across midnight": {
			windows: []v1alpha1.Window{overnight},
			open:    []string{"2025-10-03 22:49 -0700", "2025-10-04 00:49 -0700", "2025-10-04 04:59 -0700"},
			closed:  []string{"2025-10-04 05:00 -0700", "2025-10-05 00:49 -0700"},
		},
		"with Deny windows alone the default is open": {
			windows: []v1alpha1.Window{deny("2 13 * * *", "1h", "")},
			open:    []string{"2025-10-01 12:00 +0000", "2025-10-01 14:02 +0000"},
			closed:  []string{"2025-10-01 13:02 +0000", "2025-10-01 13:30 +0000"},
		},
		"any Allow window makes the default closed": {
			windows: []v1alpha1.Window{allow("0 2 * * *", "1h", ""), deny("0 20 * * *", "1h", "")},
			open:    []string{"2025-10-01 02:00 +0000", "2025-10-01 02:59 +0000"},
			closed:  []string{"2025-10-01 03:00 +0000", "2025-10-01 12:00 +0000", "2025-10-01 20:30 +0000"},
		},
		"a Deny window wins": {
			windows: []v1alpha1.Window{allow("0 2 * * *", "4h", ""), deny("0 3 * * *", "1h", "")},
			open:    []string{"2025-10-01 02:30 +0000", "2025-10-01 04:00 +0000"},
			closed:  []string{"2025-10-01 03:30 +0000"},
		},
		"a window longer than its period is always active": {
			windows: []v1alpha1.Window{allow("0 0 * * *", "36h", "")},
			open:    []string{"2025-10-01 00:00 +0000", "2025-10-01 23:59 +0000"},
		},
		"day of month and day of week are either": {
			windows: []v1alpha1.Window{allow("0 2 1 * 1", "1h", "")},
			open:    []string{"2025-10-01 02:30 +0000", "2025-10-06 02:30 +0000"},
			closed:  []string{"2025-10-07 02:30 +0000"},
		},
		"the default zone is UTC": {
			windows: []v1alpha1.Window{allow("0 15 * * *", "1h", "")},
			open:    []string{"2025-10-01 15:00 +0000"},
			closed:  []string{"2025-10-01 14:59 +0000", "2025-10-01 16:00 +0000"},
		},
		"duration is elapsed time when the clocks go back": {
			windows: []v1alpha1.Window{allow("0 22 * * *", "8h", berlin)},
			open:    []string{"2025-10-25 22:00 +0200", "2025-10-26 04:59 +0100"},
			closed:  []string{"2025-10-25 21:59 +0200", "2025-10-26 05:00 +0100"},
		},
		"a repeated start begins both times": {
			windows: []v1alpha1.Window{deny("30 2 * * *", "30m", berlin)},
			open:    []string{"2025-10-26 02:29 +0200", "2025-10-26 02:00 +0100", "2025-10-26 02:29 +0100", "2025-10-26 03:00 +0100"},
			closed:  []string{"2025-10-26 02:30 +0200", "2025-10-26 02:59 +0200", "2025-10-26 02:30 +0100", "2025-10-26 02:59 +0100"},
		},
		"a skipped start begins when the gap ends": {
			windows: []v1alpha1.Window{allow("30 2 * * *", "30m", berlin)},
			open:    []string{"2025-03-30 03:00 +0200", "2025-03-30 03:29 +0200"},
			closed:  []string{"2025-03-30 01:59 +0100", "2025-03-30 03:30 +0200"},
		},
		"New York, forward": {
			windows: []v1alpha1.Window{deny("15 2 * * *", "1h", "America/New_York")},
			open:    []string{"2025-03-09 01:59 -0500", "2025-03-09 04:00 -0400"},
			closed:  []string{"2025-03-09 03:00 -0400", "2025-03-09 03:59 -0400"},
		},
		"New York, back": {
			windows: []v1alpha1.Window{allow("15 1 * * *", "10m", "America/New_York")},
			open:    []string{"2025-11-02 01:15 -0400", "2025-11-02 01:15 -0500"},
			closed:  []string{"2025-11-02 01:25 -0400", "2025-11-02 01:14 -0500", "2025-11-02 01:25 -0500"},
		},
		"Cairo changes at midnight": {
			windows: []v1alpha1.Window{allow("0 0 * * *", "30m", "Africa/Cairo")},
			open:    []string{"2025-04-25 01:00 +0300", "2025-04-25 01:29 +0300", "2025-10-31 00:00 +0200"},
			closed:  []string{"2025-04-24 23:59 +0200", "2025-04-25 01:30 +0300"},
		},
		"Sao Paulo changed at midnight": {
			windows: []v1alpha1.Window{deny("0 0 * * *", "1h", "America/Sao_Paulo")},
			open:    []string{"2018-11-03 23:59 -0300", "2018-11-04 02:00 -0200"},
			closed:  []string{"2018-11-04 01:00 -0200", "2018-11-04 01:59 -0200"},
		},
		"Kolkata never changes": {
			windows: []v1alpha1.Window{allow("0 2 * * *", "1h", "Asia/Kolkata")},
			open:    []string{"2025-03-30 02:00 +0530"},
			closed:  []string{"2025-03-30 01:59 +0530", "2025-03-30 03:00 +0530"},
		},
		"Lord Howe changes by half an hour": {
			windows: []v1alpha1.Window{allow("45 1 * * *", "10m", "Australia/Lord_Howe")},
			open:    []string{"2025-04-06 01:45 +1100", "2025-04-06 01:45 +1030"},
			closed:  []string{"2025-04-06 01:55 +1100", "2025-04-06 01:55 +1030"},
		},
		"Lord Howe, forward": {
			windows: []v1alpha1.Window{allow("15 2 * * *", "10m", "Australia/Lord_Howe")},
			open:    []string{"2025-10-05 02:30 +1100"},
			closed:  []string{"2025-10-05 01:59 +1030", "2025-10-05 02:40 +1100"},
		},
		"Apia skipped a whole day": {
			windows: []v1alpha1.Window{allow("0 12 30 12 *", "1h", "Pacific/Apia")},
			open:    []string{"2011-12-31 00:00 +1400", "2011-12-31 00:59 +1400"},
			closed:  []string{"2011-12-29 23:59 -1000", "2011-12-31 01:00 +1400", "2011-12-31 12:00 +1400"},
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			s := parse(t, tc.windows...)
			for _, at := range tc.open {
				if !s.Open(in(t, at)) {
					t.Errorf("closed at %s", at)
				}
			}
			for _, at := range tc.closed {
				if s.Open(in(t, at)) {
					t.Errorf("open at %s", at)
				}
			}
		})
	}
}

func TestNextOpening(t *testing.T) {
	for name, tc := range map[string]struct {
		windows []v1alpha1.Window
		now     string
		want    string // empty for never
	}{
		"now":                                  {now: "2025-10-01 12:00 +0000", want: "2025-10-01 12:00 +0000"},
		"the next start":                       {[]v1alpha1.Window{allow("0 2 * * 1-5", "2h", "Europe/Berlin")}, "2025-10-03 12:00 +0200", "2025-10-06 02:00 +0200"},
		"the end of a Deny":                    {[]v1alpha1.Window{deny("0 0 24 12 *", "72h", "")}, "2025-12-25 08:00 +0000", "2025-12-27 00:00 +0000"},
		"a start inside a Deny":                {[]v1alpha1.Window{allow("0 2 * * *", "1h", ""), deny("0 0 24 12 *", "72h", "")}, "2025-12-23 12:00 +0000", "2025-12-27 02:00 +0000"},
		"an Allow cut by a Deny":               {[]v1alpha1.Window{allow("0 2 * * *", "4h", ""), deny("0 1 * * *", "3h", "")}, "2025-10-01 00:00 +0000", "2025-10-01 04:00 +0000"},
		"past the gap":                         {[]v1alpha1.Window{allow("30 2 * * *", "1h", "Europe/Berlin")}, "2025-03-29 12:00 +0100", "2025-03-30 03:00 +0200"},
		"the second time":                      {[]v1alpha1.Window{allow("30 2 * * *", "10m", "Europe/Berlin")}, "2025-10-26 02:45 +0200", "2025-10-26 02:30 +0100"},
		"always denied":                        {[]v1alpha1.Window{deny("0 0 * * *", "24h", "")}, "2025-10-01 12:00 +0000", ""},
		"allowed only while denied":            {[]v1alpha1.Window{allow("0 2 * * *", "1h", ""), deny("0 1 * * *", "3h", "")}, "2025-10-01 12:00 +0000", ""},
		"denied each minute for an hour":       {[]v1alpha1.Window{deny("* * * * *", "1h", "Europe/Berlin")}, "2025-10-01 12:00 +0000", ""},
		"denied each hour for an hour":         {[]v1alpha1.Window{deny("0 * * * *", "1h", "Europe/Berlin")}, "2025-10-01 12:00 +0000", ""},
		"denied alternately":                   {[]v1alpha1.Window{deny("0 0-22/2 * * *", "1h", ""), deny("0 1-23/2 * * *", "1h", "")}, "2025-10-01 12:00 +0000", ""},
		"denied alternately, but for an hour":  {[]v1alpha1.Window{deny("0 0-22/2 * * *", "1h", ""), deny("0 1-21/2 * * *", "1h", "")}, "2025-10-01 12:00 +0000", "2025-10-01 23:00 +0000"},
		"denied on all days but one":           {[]v1alpha1.Window{deny("* * 1-30 * *", "1m", "")}, "2025-11-01 12:00 +0000", "2025-12-31 00:00 +0000"},
		"denied but when the clocks go back":   {[]v1alpha1.Window{deny("0 0 * * *", "24h", "Europe/Berlin")}, "2025-09-01 12:00 +0000", "2025-10-26 23:00 +0100"},
		"allowed each minute, and denied then": {[]v1alpha1.Window{allow("* * * * *", "1m", ""), deny("* * * * *", "1m", "")}, "2025-10-01 12:00 +0000", ""},
		"allowed often, and denied around it":  {[]v1alpha1.Window{allow("*/5 * * * *", "1m", ""), deny("4-59/5 * * * *", "3m", "")}, "2025-10-01 12:00 +0000", ""},
		"beyond the horizon":                   {[]v1alpha1.Window{allow("0 0 29 2 *", "1h", "")}, "2025-10-01 12:00 +0000", ""},
	} {
		t.Run(name, func(t *testing.T) {
			got := parse(t, tc.windows...).NextOpening(in(t, tc.now))
			if tc.want == "" {
				if !got.Never {
					t.Errorf("opens at %s", got.At)
				}
				return
			}
			if !got.Found || !got.At.Equal(in(t, tc.want)) {
				t.Errorf("opens at %s (found %v), want %s", got.At, got.Found, tc.want)
			}
		})
	}
}

func TestTheLocalTimeZoneHasNoEffect(t *testing.T) {
	process := time.Local
	t.Cleanup(func() { time.Local = process })
	newYork, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	time.Local = newYork
	s := parse(t, allow("0 15 * * *", "1h", ""))
	for text, want := range map[string]bool{
		"2025-10-01 14:59 +0000": false, "2025-10-01 15:00 +0000": true, "2025-10-01 15:59 +0000": true, "2025-10-01 19:30 +0000": false,
	} {
		if got := s.Open(in(t, text).Local()); got != want {
			t.Errorf("open at %s: %t", text, got)
		}
	}
	if got := s.NextOpening(in(t, "2025-10-01 12:00 +0000").Local()).At.Format(time.RFC3339); got != "2025-10-01T15:00:00Z" {
		t.Errorf("opens at %s", got)
	}
}

func TestTheSearchForAnOpeningIsBounded(t *testing.T) {
	now := in(t, "2025-10-01 12:00 +0000")
	got := worstCaseSchedule(t).NextOpening(now)
	if got.Found || got.Never || !got.At.After(now.Add(time.Hour)) {
		t.Errorf("%+v, want a time at which to search again", got)
	}
}

func TestParseReportsEveryError(t *testing.T) {
	for name, tc := range map[string]struct {
		window v1alpha1.Window
		path   string
		text   string
	}{
		"a zone in the expression":      {allow("TZ=Europe/Paris 0 2 * * *", "1h", ""), "windows[0].cron", "timeZone"},
		"a cron zone in the expression": {allow("CRON_TZ=UTC 0 2 * * *", "1h", "UTC"), "windows[0].cron", "timeZone"},
		"nothing but a zone":            {allow("TZ=UTC", "1h", ""), "windows[0].cron", "timeZone"},
		"a descriptor with an argument": {allow("@every 1h", "1h", ""), "windows[0].cron", "five fields"},
		"six fields":                    {allow("0 0 2 * * *", "1h", ""), "windows[0].cron", "6 fields"},
		"no fields":                     {allow("", "1h", ""), "windows[0].cron", "0 fields"},
		"minute 60":                     {allow("60 0 * * *", "1h", ""), "windows[0].cron", `the minute cannot be "60"; write 0 to 59`},
		"the 30th of February":          {allow("0 0 30 2 *", "1h", ""), "windows[0].cron", "no date ever matches"},
		"no duration":                   {allow("0 0 * * *", "", ""), "windows[0].duration", `such as 90s`},
		"nothing":                       {allow("0 0 * * *", "0s", ""), "windows[0].duration", "positive"},
		"less than nothing":             {allow("0 0 * * *", "-1h", ""), "windows[0].duration", `such as 90s`},
		"hours that wrap":               {allow("0 22-4 * * 1", "1h", ""), "windows[0].cron", "22-23,0-4"},
		"a city alone":                  {allow("@daily", "1h", "new york"), "windows[0].timeZone", "write America/New_York"},
		"a day before its month":        {freeze("04/01/2027", "", ""), "windows[0].from", "year-month-day"},
		"a date that does not exist":    {freeze("2027-02-01", "2027-02-30", ""), "windows[0].until", "a date that exists"},
		"an end in the wrong year":      {freeze("2026-12-20", "2026-01-04", ""), "windows[0].until", "check the year"},
		"dates in an unknown zone":      {freeze("2026-12-20", "2027-01-04", "CEST"), "windows[0].timeZone", "IANA"},
		"an unknown zone":               {allow("0 0 * * *", "1h", "Europe/Atlantis"), "windows[0].timeZone", "IANA"},
		"the zone of the process":       {allow("0 0 * * *", "1h", "Local"), "windows[0].timeZone", "where KICK runs"},
		"an unknown kind":               {v1alpha1.Window{Kind: "Maybe", Cron: "0 0 * * *", Duration: "1h"}, "windows[0].kind", "Allow"},
	} {
		t.Run(name, func(t *testing.T) {
			_, errs := schedule.Parse([]v1alpha1.Window{tc.window}, field.NewPath("windows"))
			if len(errs) != 1 || errs[0].Field != tc.path || !strings.Contains(errs[0].Error(), tc.text) {
				t.Errorf("errors %v, want one at %s about %q", errs, tc.path, tc.text)
			}
		})
	}
}

func TestAWindowThatDoesNotParseClosesTheSchedule(t *testing.T) {
	now := in(t, "2025-10-01 12:00 +0000")
	broken, errs := schedule.Parse([]v1alpha1.Window{deny("0 0 * * *", "1h", ""), deny("bad", "1h", "")}, field.NewPath("w"))
	if len(errs) != 1 || broken.Open(now) || !broken.Invalid() || !broken.NextOpening(now).Never {
		t.Errorf("errors %v, open %v", errs, broken.Open(now))
	}
	never, _ := schedule.Parse([]v1alpha1.Window{deny("0 0 30 2 *", "1h", "")}, field.NewPath("w"))
	if !never.Open(now) || never.Invalid() {
		t.Error("a Deny window that never begins blocks")
	}
	unreachable, _ := schedule.Parse([]v1alpha1.Window{allow("0 0 30 2 *", "1h", "")}, field.NewPath("w"))
	if unreachable.Open(now) {
		t.Error("an Allow window that never begins opens")
	}
}
