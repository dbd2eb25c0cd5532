package timeline

import (
	"slices"
	"testing"
	"time"
)

func TestTheAxisBreaksWhereNothingHappensForLong(t *testing.T) {
	for name, tc := range map[string]struct {
		gaps   []time.Duration
		breaks int
	}{
		"one instant":                    {nil, 0},
		"a short pause":                  {[]time.Duration{time.Second, 29 * time.Minute}, 0},
		"a freeze":                       {[]time.Duration{time.Minute, 10 * day, time.Minute}, 1},
		"nothing but pauses":             {[]time.Duration{day, 10 * day}, 2},
		"a pause within a busy day":      {append(slices.Repeat([]time.Duration{20 * time.Minute}, 30), time.Hour), 0},
		"ten changes wait for the night": {slices.Repeat([]time.Duration{10 * time.Hour, time.Minute, 14 * time.Hour}, 10), 20},
		"more gaps than maxBreaks":       {slices.Repeat([]time.Duration{day}, 30), 0},
		"a freeze after many of those":   {append(slices.Repeat([]time.Duration{time.Hour}, 30), 10*day), 1},
	} {
		t.Run(name, func(t *testing.T) {
			timestamps := []time.Time{time.Unix(0, 0)}
			for i, gap := range tc.gaps {
				timestamps = append(timestamps, timestamps[i].Add(gap))
			}
			a := newAxis(timestamps, 0)
			last := 0.0
			if got := len(a.segments) - 1; got != tc.breaks {
				t.Errorf("%d breaks, want %d", got, tc.breaks)
			}
			for _, at := range timestamps {
				if x := a.x(at); !(last < x && x < a.width) {
					t.Errorf("%s lies at %g, after %g", at, x, last)
				}
				last = a.x(at)
			}
		})
	}
}
