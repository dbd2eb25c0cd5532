package schedule

import (
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// 2040 lies beyond the transition tables of the system's zone files, so Go computes the zone from its rule. With the zone data
// embedded in KICK's binaries it does so for the current years too.
func TestAWindowOpensOnAndAfterTheLastDayOfALeapYear(t *testing.T) {
	nights, errs := Parse([]v1alpha1.Window{{Kind: v1alpha1.WindowAllow, Cron: "0 2 * * *", Duration: "1h", TimeZone: "Europe/Berlin"}}, nil)
	if len(errs) > 0 {
		t.Fatal(errs)
	}
	for _, date := range []int{30, 31} {
		noon := time.Date(2040, time.December, date, 12, 0, 0, 0, time.UTC)
		want := noon.Add(13 * time.Hour)
		if got := nights.NextOpening(noon); !got.Found || !got.At.Equal(want) {
			t.Errorf("from %s: %+v, want %s", noon, got, want)
		}
	}
}
