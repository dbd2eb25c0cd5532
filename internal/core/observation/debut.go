package observation

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Debut names what a change brought into being. A Pod that requires any of it could not start on earlier content.
type Debut struct {
	// Source is true if the change created the source.
	Source bool `json:"source,omitempty"`
	// Keys are the keys that the change added.
	Keys []string `json:"keys,omitempty"`
}

// Debut describes the change at changedAt. It is nil if all that the change wrote had an earlier value on record. So a source that
// was deleted and recreated with other content has no debut.
func (r Record) Debut(changedAt time.Time) *Debut {
	debut := Debut{Source: changedAt.Equal(r.CreatedAt)}
	if r.CreatedAt.IsZero() {
		debut.Source = changedAt.Equal(changedAt.Truncate(time.Second)) // Only first sights are dated in whole seconds.
	}
	for _, key := range r.Keys {
		if key.Added && key.ChangedAt.Equal(changedAt) {
			debut.Keys = append(debut.Keys, key.Name)
		}
	}
	if !debut.Source && len(debut.Keys) == 0 {
		return nil
	}
	return &debut
}

// Unblocks reports whether a fetch could not succeed before the debut.
func (d *Debut) Unblocks(fetch deps.Reference) bool {
	return d.Source && fetch.Required || slices.ContainsFunc(fetch.RequiredKeys, func(key string) bool { return slices.Contains(d.Keys, key) })
}
