package sourcerecord

import "time"

// Creation says that a change created its source. A Pod that requires the source could not start on earlier content. An added key proves
// no such thing, because the key may have had another value between two reads.
type Creation struct {
	// Source is false only in the answer of an older manager, for a change that added keys.
	Source bool `json:"source,omitempty"`
	// Observed is true if KICK saw that creation. Its timestamp has whole seconds, so the creation may have happened at any point in that
	// second.
	Observed bool `json:"witnessed,omitempty"`
}

// CreationAt returns nil unless the change at changedAt created the source. A source that was deleted and recreated with other content does
// not count as created.
func (r Record) CreationAt(changedAt time.Time) *Creation {
	created := changedAt.Equal(r.CreatedAt)
	if r.CreatedAt.IsZero() {
		created = changedAt.Equal(changedAt.Truncate(time.Second)) // Only a first read records whole seconds.
	}
	if !created {
		return nil
	}
	return &Creation{Source: true, Observed: r.CreationObserved}
}
