package request_test

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestTheStatusSaysWhenATimedWaitEnds(t *testing.T) {
	length := func(d time.Duration) *v1alpha1.Duration { return &v1alpha1.Duration{Duration: d} }
	for want, restart := range map[string]v1alpha1.Restart{
		"2026-08-06T12:03:00Z": {QuietPeriod: length(2 * time.Minute), MaxQuiet: length(time.Hour)},
		"2026-08-06T12:02:01Z": {QuietPeriod: length(time.Hour), MaxQuiet: length(time.Minute)},
		"2026-08-06T12:05:00Z": {QuietPeriod: length(0), MinInterval: length(5 * time.Minute)},
	} {
		f := newFixture(t)
		f.facts.Stamp = noon.Format(time.RFC3339)
		f.manage(false, restart)
		f.decide()
		if gate := f.status.Gate; gate == nil || gate.EndsAt != want || gate.Overridable {
			t.Errorf("it waits at %+v, want until %s", gate, want)
		}
	}
}
