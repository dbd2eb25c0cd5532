package notify

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Known limit: KICK sends a message again if a user removes its notification.kick.dev/ annotation from the KickRequest.

const (
	// maxPending limits the undelivered events of one request. Beyond the limit, KICK drops the oldest event.
	maxPending = 4
	// maxPendingBytesForTeams lets a request keep more events for Teams, whose queue moves slowly. The records of all notifications share
	// the 256 KiB that the annotations of a request may have.
	maxPendingBytesForTeams = 16 << 10
)

// Record holds the delivered and the pending events of one KickNotification for one request. It is stored in an annotation
// of the request, so it is deleted with the request.
type Record struct {
	// Finished holds, for each type, the id of the last event that was delivered or dropped.
	Finished map[v1alpha1.NotificationEvent]string `json:"told,omitempty"`
	// Pending are the events that the receiver has not accepted yet, oldest first. They may be about a completion that the status of the
	// request no longer shows.
	Pending []Event `json:"pending,omitempty"`
}

// AnnotationOf is the annotation of a request that holds the record of a notification.
func AnnotationOf(notification string) string {
	return v1alpha1.NotificationRecordPrefix + notification
}

// RecordOf reads the record of a notification. An unreadable record counts as empty: a repeated message is better than a lost one.
func RecordOf(request *v1alpha1.KickRequest, notification string) Record {
	var record Record
	if err := json.Unmarshal([]byte(request.Annotations[AnnotationOf(notification)]), &record); err != nil {
		return Record{}
	}
	return record
}

// Text is the value of the annotation.
func (r Record) Text() (string, error) {
	text, err := json.Marshal(r)
	if err != nil {
		return "", fmt.Errorf("encode the delivery record: %w", err)
	}
	return string(text), nil
}

// Unsent reports whether the event differs from the last finished event of its type.
func (r Record) Unsent(event Event) bool { return r.Finished[event.Type] != event.ID }

// Finish records that an event was delivered or dropped.
func (r Record) Finish(event Event) Record {
	finished := Record{Finished: map[v1alpha1.NotificationEvent]string{}}
	maps.Copy(finished.Finished, r.Finished)
	finished.Finished[event.Type] = event.ID
	for _, pending := range r.Pending {
		if pending.ID != event.ID {
			finished.Pending = append(finished.Pending, pending)
		}
	}
	return finished
}

// AddPending adds an event to the pending events, and reports whether the record changed.
func (r Record) AddPending(event Event, format v1alpha1.NotificationFormat) (Record, bool) {
	if slices.ContainsFunc(r.Pending, func(pending Event) bool { return pending.ID == event.ID }) {
		return r, false
	}
	pending := append(slices.Clone(r.Pending), event)
	slices.SortStableFunc(pending, byTime)
	added := Record{Finished: r.Finished, Pending: pending}
	for !added.fits(format) {
		added.Pending = added.Pending[1:]
	}
	return added, true
}

// fits reports whether a request may keep all the pending events.
func (r Record) fits(format v1alpha1.NotificationFormat) bool {
	if len(r.Pending) <= maxPending {
		return true
	}
	text, err := r.Text()
	return err == nil && format == v1alpha1.FormatTeams && len(text) <= maxPendingBytesForTeams
}

// byTime orders events by when they happened.
func byTime(a, b Event) int { return cmp.Or(a.Time.Compare(b.Time.Time), cmp.Compare(a.ID, b.ID)) }

// SortUnique sorts events by time and drops repeated ids. Two events with one id differ in time if the threshold was edited.
func SortUnique(events []Event) []Event {
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Compare(a.ID, b.ID) })
	events = slices.CompactFunc(events, func(a, b Event) bool { return a.ID == b.ID })
	slices.SortStableFunc(events, byTime)
	return events
}
