package notify

import (
	"testing"
	"time"
)

func TestStatusesOfReceivers(t *testing.T) {
	for status, want := range map[int]ResponseClass{
		200: Accepted, 202: Accepted, 204: Accepted,
		301: Unavailable, 302: Unavailable, 307: Unavailable, 308: Unavailable,
		400: InvalidMessage, 413: InvalidMessage, 415: InvalidMessage, 422: InvalidMessage,
		401: Rejected, 403: Rejected, 404: Rejected, 405: Rejected, 409: Rejected,
		408: Unavailable, 425: Unavailable, 429: Unavailable, 500: Unavailable, 503: Unavailable,
		410: Gone,
	} {
		if got := OutcomeOfStatus(status, 0); got.Class != want || got.Delivered() != (got.Failure == "") {
			t.Errorf("status %d: %+v, want %d", status, got, want)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	for name, tc := range map[string]struct {
		status int
		pause  time.Duration
		want   Outcome
	}{
		"is kept": {429, 30 * time.Second, Outcome{
			Unavailable, "the receiver responded with HTTP status 429 and asked KICK to retry after 30s", 30 * time.Second,
		}},
		"is named if it is too long": {503, 7 * 24 * time.Hour, Outcome{
			Unavailable, "the receiver responded with HTTP status 503 and asked KICK to retry after 7d, but KICK waits at most 60m", 7 * 24 * time.Hour,
		}},
		"is not a rejection of the message": {403, time.Minute, Outcome{
			Unavailable, "the receiver responded with HTTP status 403 and asked KICK to retry after 60s", time.Minute,
		}},
		"means nothing once the message is accepted": {202, time.Minute, Outcome{Class: Accepted}},
		"means nothing once the receiver is gone": {410, time.Minute, Outcome{
			Class: Gone, Failure: "the receiver responded with HTTP status 410",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if got := OutcomeOfStatus(tc.status, tc.pause); got != tc.want {
				t.Errorf("%+v, want %+v", got, tc.want)
			}
		})
	}
}
