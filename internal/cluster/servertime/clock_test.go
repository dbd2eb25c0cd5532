package servertime_test

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"github.com/kick-dev/kick/internal/cluster/servertime"
)

var noon = time.Date(2026, 8, 6, 12, 0, 0, 500_000_000, time.UTC)

// dateTransport is a transport whose responses have a Date header.
type dateTransport string

func (d dateTransport) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{Header: http.Header{"Date": []string{string(d)}}, Body: http.NoBody}, nil
}

func TestClockFollowsTheServerOnlyWhenTheyDisagree(t *testing.T) {
	for name, tc := range map[string]struct {
		date string
		want time.Time
	}{
		"the same second":            {noon.Format(http.TimeFormat), noon},
		"a second behind":            {noon.Add(-time.Second).Format(http.TimeFormat), noon},
		"two seconds ahead":          {noon.Add(2 * time.Second).Format(http.TimeFormat), noon},
		"ten minutes ahead":          {noon.Add(10 * time.Minute).Format(http.TimeFormat), noon.Add(10 * time.Minute)},
		"ten minutes behind":         {noon.Add(-10 * time.Minute).Format(http.TimeFormat), noon.Add(-10 * time.Minute)},
		"no date":                    {"", noon},
		"a date that does not parse": {"yesterday", noon},
	} {
		t.Run(name, func(t *testing.T) {
			clock := servertime.New(clocktesting.NewFakePassiveClock(noon))
			response, err := clock.Wrap(dateTransport(tc.date)).RoundTrip(nil)
			if err != nil {
				t.Fatal(err)
			}
			_ = response.Body.Close()
			if got := clock.Now(); !got.Equal(tc.want) {
				t.Errorf("now %s, want %s", got, tc.want)
			}
		})
	}
}

func TestClockDoesNotJumpWhileTheClocksDifferBySomeFixedTime(t *testing.T) {
	for _, ahead := range []time.Duration{2500 * time.Millisecond, time.Hour + 300*time.Millisecond, -time.Hour - 300*time.Millisecond} {
		local := clocktesting.NewFakePassiveClock(noon)
		clock := servertime.New(local)
		var last time.Time
		for i := range 50 {
			local.SetTime(noon.Add(time.Duration(i) * 130 * time.Millisecond))
			if err := respond(clock, local.Now().Add(ahead)); err != nil {
				t.Fatal(err)
			}
			now := clock.Now()
			if passed := now.Sub(last); i > 5 && passed != 130*time.Millisecond {
				t.Fatalf("%s ahead: the clock moved by %s where 130ms had passed", ahead, passed)
			}
			last = now
		}
		if wrong := last.Sub(local.Now().Add(ahead)).Abs(); wrong > time.Second {
			t.Errorf("%s ahead: the clock is wrong by %s", ahead, wrong)
		}
	}
}

func TestSyncProbesWhenTheLocalClockHasMovedSinceTheLastResponse(t *testing.T) {
	for name, tc := range map[string]struct {
		moves  time.Duration
		probes int
	}{
		"not at all":              {0, 0},
		"by a few seconds":        {9 * time.Second, 0},
		"by a minute of silence":  {time.Minute, 1},
		"set ten minutes forward": {10 * time.Minute, 1},
		"set ten minutes back":    {-10 * time.Minute, 1},
	} {
		t.Run(name, func(t *testing.T) {
			local := clocktesting.NewFakePassiveClock(noon)
			clock := servertime.New(local)
			probes := 0
			clock.SetProbe(func(context.Context) error {
				probes++
				return respond(clock, noon)
			})
			if err := errors.Join(clock.Sync(t.Context()), clock.Sync(t.Context())); err != nil || probes != 1 {
				t.Fatalf("probed %d times before the first response, want once (%v)", probes, err)
			}
			local.SetTime(noon.Add(tc.moves))
			if err := clock.Sync(t.Context()); err != nil || probes != 1+tc.probes {
				t.Errorf("probed %d times, want %d (%v)", probes-1, tc.probes, err)
			}
			if got := clock.Now().Sub(noon).Abs(); tc.probes > 0 && got > time.Second {
				t.Errorf("the clock is wrong by %s", got)
			}
		})
	}
}

func TestSyncFailsOnlyWithoutAResponse(t *testing.T) {
	away := errors.New("away")
	clock := servertime.New(clocktesting.NewFakePassiveClock(noon))
	clock.SetProbe(func(context.Context) error { return away })
	if err := clock.Sync(t.Context()); !errors.Is(err, away) {
		t.Errorf("got %v, want %v", err, away)
	}
	clock.SetProbe(func(context.Context) error { return errors.Join(respond(clock, noon), errors.New("403 with a date")) })
	if err := clock.Sync(t.Context()); err != nil {
		t.Errorf("a 403 response has a Date header too: %v", err)
	}
}

// respond lets a clock see a response with the given Date header.
func respond(clock *servertime.Clock, date time.Time) error {
	response, err := clock.Wrap(dateTransport(date.Format(http.TimeFormat))).RoundTrip(nil)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func TestNoChangeTimeIsBeforeTheResponseThatContainedIt(t *testing.T) {
	clock := servertime.New(clocktesting.NewFakePassiveClock(noon))
	date := noon.Add(2 * time.Second).Truncate(time.Second)
	if err := respond(clock, date); err != nil || !clock.AfterLastResponse().After(date) {
		t.Errorf("time %s after a response of %s (%v)", clock.AfterLastResponse(), date, err)
	}
}
