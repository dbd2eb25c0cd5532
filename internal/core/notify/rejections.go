package notify

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// maxRejections bounds the attempts for a message that the receiver answers with Faulty.
const maxRejections = 5

// Rejections tracks the messages of one notification that a reachable receiver has refused. Each has its own back-off, so that
// other messages can overtake it.
type Rejections struct {
	byID map[string]rejection
	// consecutive counts the messages refused since the last delivery. It slows down sending to a receiver that refuses everything.
	consecutive int
	notBefore   time.Time
}

type rejection struct {
	count     int
	notBefore time.Time
	failure   string
}

// Add notes that a message was refused, and reports whether it is to be given up.
func (r *Rejections) Add(id string, outcome Outcome, now time.Time) bool {
	rejected := r.byID[id]
	if rejected.count == 0 {
		r.consecutive++
	}
	rejected.count++
	rejected.notBefore = now.Add(Backoff(rejected.count))
	rejected.failure = outcome.Failure
	if r.byID == nil {
		r.byID = map[string]rejection{}
	}
	r.byID[id] = rejected
	r.notBefore = now.Add(Backoff(r.consecutive))
	return outcome.Class == InvalidMessage && rejected.count >= maxRejections
}

// ResetBackoff notes that the receiver takes messages.
func (r *Rejections) ResetBackoff() {
	r.consecutive = 0
	r.notBefore = time.Time{}
}

// Next returns the index of the next message and the time to send it. It picks the first message that was never refused, or
// else the message whose pause ends first.
func (r *Rejections) Next(events []Event) (int, time.Time) {
	next := 0
	for i, event := range events {
		if r.byID[event.ID].notBefore.Before(r.byID[events[next].ID].notBefore) {
			next = i
		}
	}
	return next, timeutil.Latest(r.byID[events[next].ID].notBefore, r.notBefore)
}

// Failure returns the failure of the first refused event, empty if none was refused.
func (r *Rejections) Failure(events []Event) string {
	for _, event := range events {
		if rejected, found := r.byID[event.ID]; found {
			return rejected.failure
		}
	}
	return ""
}

// Retain forgets all messages but these.
func (r *Rejections) Retain(events []Event) {
	maps.DeleteFunc(r.byID, func(id string, _ rejection) bool {
		return !slices.ContainsFunc(events, func(event Event) bool { return event.ID == id })
	})
}
