package outbound

import (
	"net/http"
	"testing"
	"time"
)

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 8, 6, 12, 0, 0, 0, time.UTC)
	for name, tc := range map[string]struct {
		header, date string
		want         time.Duration
	}{
		"none":                           {"", "", 0},
		"seconds":                        {"30", "", 30 * time.Second},
		"seconds among spaces":           {" 30 ", "", 30 * time.Second},
		"more than there are":            {"99999999999999999999999", "", 9223372036 * time.Second},
		"more than a duration holds":     {"9999999999999", "", 9223372036 * time.Second},
		"a date":                         {"Thu, 06 Aug 2026 12:01:00 GMT", "", time.Minute},
		"a date of a clock that differs": {"Thu, 06 Aug 2026 13:01:00 GMT", "Thu, 06 Aug 2026 13:00:00 GMT", time.Minute},
		"a date in the past":             {"Thu, 06 Aug 2026 11:59:00 GMT", "", 0},
		"less than nothing":              {"-5", "", 0},
		"nonsense":                       {"soon", "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			header := http.Header{}
			for name, value := range map[string]string{"Retry-After": tc.header, "Date": tc.date} {
				if value != "" {
					header.Set(name, value)
				}
			}
			if got := retryAfter(header, now); got != tc.want {
				t.Errorf("%s, want %s", got, tc.want)
			}
		})
	}
}
