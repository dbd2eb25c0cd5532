package podreport

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// ChangedSince says how far a workload meets --changed-since.
type ChangedSince struct {
	// Sources are the sources that have changed since the time, newest first.
	Sources []sourceref.Source
	// Changed is true if there is such a source. A workload with CSI volumes also counts as changed if it was restarted since.
	Changed bool
	// MountsAfter is the time after which every Pod has to have mounted its CSI volumes. It is zero for a workload without such volumes.
	MountsAfter time.Time
	// OlderMounts are the classes that some Pod mounted before MountsAfter.
	OlderMounts []sourceref.Source
}

// CheckChangedSince looks for a change since a time, for a wait that began at waitStartedAt.
//
// The cluster does not show when the store behind the Secrets Store CSI driver changed, but a new Pod mounts what the store holds. The
// user's time may be earlier than the change, so it only counts once a change or a restart has followed it. Until then the Pods have to
// be newer than the wait.
func CheckChangedSince(changes freshness.Changes, facts *assess.Facts, since, waitStartedAt time.Time) ChangedSince {
	var result ChangedSince
	result.Sources = slices.DeleteFunc(changes.NewestFirst(), func(source sourceref.Source) bool { return changes[source].Before(since) })
	result.Changed = len(result.Sources) > 0
	if len(facts.Mounts) == 0 {
		return result
	}
	restartedSince := !requeststatus.ParseRFC3339(facts.Stamp).Before(since)
	result.Changed = result.Changed || restartedSince
	result.MountsAfter = waitStartedAt
	if result.Changed {
		result.MountsAfter = since.Truncate(time.Second)
	}
	for _, mount := range facts.Mounts {
		if !mount.MountedSince.IsZero() && mount.MountedSince.Before(result.MountsAfter) {
			result.OlderMounts = append(result.OlderMounts, mount.Class.Source)
		}
	}
	return result
}
