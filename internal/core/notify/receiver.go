package notify

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/instant"
)

// maxRequestedPause caps the pause that a receiver can ask for. After a longer pause most messages would be outdated.
const maxRequestedPause = time.Hour

// Receiver is the state of a receiver, as its answers show it. All messages to the receiver share this state. The zero value
// is a receiver that has had no message yet.
type Receiver struct {
	// Failure says why the receiver takes no messages. It is empty while deliveries work.
	Failure string
	// Gone is true if the receiver wants no more messages.
	Gone bool
	// Until is the end of the pause that it asked for, zero for none.
	Until time.Time

	sentAt   time.Time
	failures int
}

// Paused restores a receiver from a stored pause.
func Paused(pause *v1alpha1.NotificationPause) Receiver {
	if pause.Until == nil {
		return Receiver{}.After(OutcomeOfStatus(statusGone, 0), time.Time{})
	}
	return Receiver{Failure: "the receiver has asked KICK to retry later", Until: pause.Until.Time}
}

// Free is when the next message may go out, unless the receiver is gone.
func (r Receiver) Free() time.Time { return instant.Latest(r.Until, r.sentAt.Add(Pause(r.failures))) }

// Busy returns the state while a message is in flight.
func (r Receiver) Busy(now time.Time) Receiver {
	r.sentAt = now
	return r
}

// After returns the state after a delivery attempt.
func (r Receiver) After(outcome Outcome, now time.Time) Receiver {
	after := Receiver{sentAt: now, Until: r.Until} // A concurrent message may have received a pause.
	switch outcome.Answer {
	case Gone:
		after.Failure, after.Gone = outcome.Failure, true
	case Unavailable:
		after.Failure, after.failures = outcome.Failure, r.failures+1
		if outcome.Pause > 0 { // Rounded up, because the status stores whole seconds.
			after.Until = instant.Latest(r.Until, now.Add(min(outcome.Pause, maxRequestedPause)+time.Second-1).Truncate(time.Second))
		}
	default: // The receiver is reachable, even if it refuses this message.
	}
	return after
}

// Afresh drops the back-off after a change of the configuration. A pause that the receiver asked for still holds.
func (r Receiver) Afresh(now time.Time) Receiver {
	afresh := Receiver{sentAt: r.sentAt, Until: r.Until}
	if now.Before(r.Until) {
		afresh.Failure = r.Failure
	}
	return afresh
}
