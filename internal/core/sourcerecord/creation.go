package sourcerecord

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Creation says what a change created: the source, or some keys. A Pod that requires the source or one of these keys could not start on
// earlier content.
type Creation struct {
	// Source is true if the change created the source.
	Source bool `json:"source,omitempty"`
	// Observed is true if KICK saw that creation. Its timestamp has whole seconds, so the creation may have happened at any point in that
	// second.
	Observed bool `json:"witnessed,omitempty"`
	// Keys are the keys that the change added.
	Keys []string `json:"keys,omitempty"`
}

// Unblocks reports whether a reference requires the source or a key that the change created, so that a Pod had to wait for the change.
func (c *Creation) Unblocks(ref sourceref.Reference) bool {
	added := func(key string) bool { return slices.Contains(c.Keys, key) }
	requiresSource := c.Source && ref.Required
	return requiresSource || slices.ContainsFunc(ref.RequiredKeys, added)
}
