package notify

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// maxRequestedPause caps the pause that a receiver can ask for. After a longer pause most messages would be outdated.
const maxRequestedPause = time.Hour

// Receiver is the state of a receiver, according to its responses. All messages to the receiver share this state. The zero value is a
// receiver that has had no message yet.
type Receiver struct {
	// Failure says why the receiver accepts no messages. It is empty while deliveries work.
	Failure string
	// Gone is true if the receiver wants no more messages.
	Gone bool
	// PausedUntil is the end of the pause that the receiver requested with Retry-After, zero for none.
	PausedUntil time.Time

	sentAt   time.Time
	failures int
}

// PausedReceiver restores a receiver from a stored pause.
func PausedReceiver(pause *v1alpha1.NotificationPause) Receiver {
	if pause.Until == nil {
		return Receiver{}.AfterAttempt(OutcomeOfStatus(statusGone, 0), time.Time{})
	}
	return Receiver{Failure: "the receiver has asked KICK to retry later", PausedUntil: pause.Until.Time}
}

// NextSendAt is when the next message may go out, unless the receiver is gone.
func (r Receiver) NextSendAt() time.Time {
	return timeutil.Latest(r.PausedUntil, r.sentAt.Add(Backoff(r.failures)))
}

// Sending returns the state while a message is in flight.
func (r Receiver) Sending(now time.Time) Receiver {
	r.sentAt = now
	return r
}

// AfterAttempt returns the state after a delivery attempt.
func (r Receiver) AfterAttempt(outcome Outcome, now time.Time) Receiver {
	after := Receiver{sentAt: now, PausedUntil: r.PausedUntil} // A concurrent message may have received a pause.
	switch outcome.Class {
	case Gone:
		after.Failure = outcome.Failure
		after.Gone = true
	case Unavailable:
		after.Failure = outcome.Failure
		after.failures = r.failures + 1
		if outcome.RetryAfter > 0 { // Rounded up, because the status stores whole seconds.
			pause := min(outcome.RetryAfter, maxRequestedPause)
			after.PausedUntil = timeutil.Latest(r.PausedUntil, now.Add(pause+time.Second-1).Truncate(time.Second))
		}
	default: // The receiver is reachable, even if it rejects this message.
	}
	return after
}

// ResetBackoff drops the backoff after a change of the configuration. A pause that the receiver requested still applies.
func (r Receiver) ResetBackoff(now time.Time) Receiver {
	reset := Receiver{sentAt: r.sentAt, PausedUntil: r.PausedUntil}
	if now.Before(r.PausedUntil) {
		reset.Failure = r.Failure
	}
	return reset
}
