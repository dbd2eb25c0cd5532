package notify

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
)

// maxRefusals bounds the attempts for a message that the receiver answers with Faulty.
const maxRefusals = 5

// Refusals tracks the messages of one notification that a reachable receiver has refused. Each has its own back-off, so that
// other messages can overtake it.
type Refusals struct {
	known map[string]refusal
	// row counts the messages refused since the last delivery. It slows down sending to a receiver that refuses everything.
	row       int
	notBefore time.Time
}

type refusal struct {
	times     int
	notBefore time.Time
	failure   string
}

// Add notes that a message was refused, and reports whether it is to be given up.
func (r *Refusals) Add(id string, outcome Outcome, now time.Time) bool {
	refused := r.known[id]
	if refused.times == 0 {
		r.row++
	}
	refused.times++
	refused.notBefore, refused.failure = now.Add(Pause(refused.times)), outcome.Failure
	if r.known == nil {
		r.known = map[string]refusal{}
	}
	r.known[id] = refused
	r.notBefore = now.Add(Pause(r.row))
	return outcome.Answer == Faulty && refused.times >= maxRefusals
}

// Taken notes that the receiver takes messages.
func (r *Refusals) Taken() { r.row, r.notBefore = 0, time.Time{} }

// Next returns the index of the next message and the time to send it. It picks the first message that was never refused, or
// else the message whose pause ends first.
func (r *Refusals) Next(events []Event) (int, time.Time) {
	next := 0
	for i, event := range events {
		if r.known[event.ID].notBefore.Before(r.known[events[next].ID].notBefore) {
			next = i
		}
	}
	return next, instant.Latest(r.known[events[next].ID].notBefore, r.notBefore)
}

// Failure returns the failure of the first refused event, empty if none was refused.
func (r *Refusals) Failure(events []Event) string {
	for _, event := range events {
		if refused, found := r.known[event.ID]; found {
			return refused.failure
		}
	}
	return ""
}

// Retain forgets all messages but these.
func (r *Refusals) Retain(events []Event) {
	maps.DeleteFunc(r.known, func(id string, _ refusal) bool {
		return !slices.ContainsFunc(events, func(event Event) bool { return event.ID == id })
	})
}
