package kubectl

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/stored"
)

// sinceResult says how far a workload meets --changed-since. The zero value stands for a wait without that flag.
type sinceResult struct {
	// changed is true if the workload shows a change since the time.
	changed bool
	// pending says what has yet to happen, empty for nothing. proof then says what has happened.
	pending, proof string
}

// checkSince looks for a change since the time of --changed-since.
//
// The cluster does not show when an external store changed, but a Pod mounts what the store holds. The user's time may be earlier than
// the change, so it only counts once a change or a restart has followed it. Until then Pods have to be younger than the call.
func (w *waiter) checkSince(gathered *assess.Facts) (result sinceResult) {
	if w.since.IsZero() {
		return result
	}
	var changed []deps.Source
	for _, source := range w.awaited.Changes.Newest() {
		if !w.awaited.Changes[source].Before(w.since) {
			changed = append(changed, source)
		}
	}
	if result.changed = len(changed) > 0; result.changed {
		result.proof = fmt.Sprintf("changed since %s: %s", utc(w.since), someSources(changed))
	} else if len(gathered.Mounts) == 0 {
		result.pending = "no source that KICK follows has changed since " + utc(w.since)
	}
	if len(gathered.Mounts) == 0 {
		return result
	}
	bound := w.began
	if result.changed = result.changed || !stored.TimeOf(gathered.Stamp).Before(w.since); result.changed {
		bound = w.since.Truncate(time.Second)
	}
	for _, mount := range gathered.Mounts {
		if !mount.MountedSince.IsZero() && mount.MountedSince.Before(bound) {
			result.pending = fmt.Sprintf("not every Pod has new files of %s since %s; if the CSI driver's rotation is off or its provider "+
				"fails, only new Pods get them: kubectl kick restart %s -n %s", mount.Class.Source, utc(w.since), shown(w.key), w.key.Namespace)
		}
	}
	if result.proof != "" {
		result.proof += "; "
	}
	result.proof += "every Pod has mounted its CSI volumes since " + utc(bound) + ", so it has the changes of the store up to that time"
	return result
}
