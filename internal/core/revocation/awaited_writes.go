package revocation

import (
	"maps"
	"time"
)

// maxExtensions lets the wait end for a source whose owner writes it all the time.
const maxExtensions = 5

// awaitedWrites are the writes to the copies of a source that KICK has to read before a wait may end.
//
// The write that makes the Pods look up to date may be a revert that KICK has not read yet. So the wait ends only with the versions from a
// scan that found nothing else to wait for. After that scan, a write by an owner of the content prolongs the wait. A heartbeat does not.
type awaitedWrites struct {
	versions map[Key]string
	// lastWrites holds the last write by an owner of content in these versions.
	lastWrites map[Key]time.Time
	// final is true if the versions are from that scan or a later one.
	final bool
	// extensions counts the writes by owners of content since a Pod or a copy was last pending.
	extensions int
}

// update takes in a scan, and reports whether the scan has to be repeated for later writes.
func (a *awaitedWrites) update(copies []Source, findings Findings) (repeat bool) {
	versions := map[Key]string{}
	lastWrites := map[Key]time.Time{}
	for _, source := range copies {
		versions[source.Key] = source.Version
		lastWrites[source.Key] = source.Timestamps.LastWrite
	}
	ownerHasWritten := !maps.EqualFunc(lastWrites, a.lastWrites, time.Time.Equal)
	switch {
	case a.versions == nil, maps.Equal(versions, a.versions):
	case ownerHasWritten && a.extensions < maxExtensions:
		a.extensions++
		repeat = true
	case len(findings.With(Waits, WaitsForRead)) == 0 && !a.final:
		a.final = true
		repeat = true
	}
	switch {
	case repeat, a.versions == nil:
		a.versions = versions
		a.lastWrites = lastWrites
	case len(findings.With(Waits)) > 0:
		a.final = false
		a.extensions = 0
	}
	return repeat
}
