package kubectl

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

func TestChangedSinceTakesATimeOrADuration(t *testing.T) {
	noon := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	for value, want := range map[string]string{
		"10m":                       "2026-08-06T11:50:00Z",
		"1d":                        "2026-08-05T12:00:00Z",
		"2026-08-06T13:00:00+02:00": "2026-08-06T11:00:00Z",
		"2026-08-06T12:00:01Z":      "2026-08-06T12:00:01Z",
		"2026-08-06T13:00:00Z":      "is in the future: the cluster's time is 2026-08-06T12:00:00Z",
		"2026-08-06T11:00:00":       "write a time with its zone",
		"0001-01-01T00:00:00Z":      "write a time",
		"-10m":                      "write a time",
		"10":                        "write a time",
		"":                          "write a time",
	} {
		var flag pastTime
		var at time.Time
		err := flag.Set(value)
		if err == nil {
			at, err = flag.resolve(noon)
		}
		got := text.UTC(at)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", value, got, want)
		}
	}
}
