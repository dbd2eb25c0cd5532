package sourcerecord

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Creation names what a change brought into being. A Pod that requires any of it could not start on earlier content.
type Creation struct {
	// Source is true if the change created the source.
	Source bool `json:"source,omitempty"`
	// Observed is true if KICK saw that creation. Its timestamp has whole seconds, so it may have come anywhere in that second.
	Observed bool `json:"witnessed,omitempty"`
	// Keys are the keys that the change added.
	Keys []string `json:"keys,omitempty"`
}

// Unblocks reports whether a fetch could not succeed before the debut.
func (d *Creation) Unblocks(ref sourceref.Reference) bool {
	added := func(key string) bool { return slices.Contains(d.Keys, key) }
	return d.Source && ref.Required || slices.ContainsFunc(ref.RequiredKeys, added)
}
