package wait

import (
	"maps"
	"time"

	"github.com/kick-dev/kick/internal/kubectl/scan"
)

// maxExtensions lets the wait end for a source whose owner writes it all the time.
const maxExtensions = 5

// awaitedWrites are the writes to the copies of a source that KICK has to read before a wait may end.
//
// The write that makes the Pods look up to date may be a revert that KICK has not read yet. So the wait ends only with the versions from a
// scan that found nothing else to wait for. After that scan, a write by an owner of the content prolongs the wait. A heartbeat does not.
type awaitedWrites struct {
	versions scan.Versions
	// lastWrites holds, by namespace, the last write by an owner of content in these versions.
	lastWrites map[string]time.Time
	// final is true if the versions are from that scan or a later one.
	final bool
	// extensions counts the writes by owners of content since a Pod or a copy was last pending.
	extensions int
}

// update takes in a scan, and reports whether the scan has to be repeated for later writes.
func (a *awaitedWrites) update(report *scan.Report, progress *sourceProgress) (repeat bool) {
	versions := report.Versions()
	lastWrites := map[string]time.Time{}
	for _, source := range report.Sources {
		lastWrites[source.Namespace] = source.Rotation.LastWrite
	}
	ownerHasWritten := !maps.EqualFunc(lastWrites, a.lastWrites, time.Time.Equal)
	switch {
	case a.versions == nil, maps.Equal(versions, a.versions):
	case ownerHasWritten && a.extensions < maxExtensions:
		a.extensions++
		repeat = true
	case progress.done() && !a.final:
		a.final = true
		repeat = true
	}
	switch {
	case repeat, a.versions == nil:
		a.versions = versions
		a.lastWrites = lastWrites
	case len(progress.pending) > 0:
		a.final = false
		a.extensions = 0
	}
	return repeat
}
