package notify

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// maxRejections limits the attempts for a message whose response is InvalidMessage.
const maxRejections = 5

// Rejections tracks the messages of one notification that a reachable receiver has rejected. Each message has its own backoff, so that
// other messages can be sent first.
type Rejections struct {
	byID map[string]rejection
	// consecutive counts the messages rejected since the last delivery. It slows down sending to a receiver that rejects everything.
	consecutive int
	notBefore   time.Time
}

type rejection struct {
	count     int
	notBefore time.Time
	failure   string
}

// Add records that a message was rejected, and reports whether to drop the message.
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

// ResetBackoff records that the receiver accepts messages again.
func (r *Rejections) ResetBackoff() {
	r.consecutive = 0
	r.notBefore = time.Time{}
}

// Next returns the index of the next message and the time to send it. It picks the first message that was never rejected, or else the
// message whose backoff ends first.
func (r *Rejections) Next(events []Event) (int, time.Time) {
	next := 0
	for i, event := range events {
		if r.byID[event.ID].notBefore.Before(r.byID[events[next].ID].notBefore) {
			next = i
		}
	}
	return next, timeutil.Latest(r.byID[events[next].ID].notBefore, r.notBefore)
}

// Failure returns the failure of the first rejected event, empty if no event was rejected.
func (r *Rejections) Failure(events []Event) string {
	for _, event := range events {
		if rejected, found := r.byID[event.ID]; found {
			return rejected.failure
		}
	}
	return ""
}

// Retain forgets all messages except these events.
func (r *Rejections) Retain(events []Event) {
	maps.DeleteFunc(r.byID, func(id string, _ rejection) bool {
		return !slices.ContainsFunc(events, func(event Event) bool { return event.ID == id })
	})
}
