package wait

import (
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// sinceResult says how far a workload meets --changed-since. The zero value stands for a wait without that flag.
type sinceResult struct {
	// changed is true if the workload shows a change since the time.
	changed bool
	// pending says what has yet to happen, empty for nothing. proofs then say what has happened.
	pending  string
	messages []string
}

// checkSince looks for a change since the time of --changed-since.
func (w *waiter) checkSince(gathered *assess.Facts) (result sinceResult) {
	if w.since.IsZero() {
		return result
	}
	changed := slices.DeleteFunc(w.requiredChanges.Changes.NewestFirst(), func(s sourceref.Source) bool { return w.requiredChanges.Changes[s].Before(w.since) })
	if len(changed) > 0 {
		result = sinceResult{changed: true, messages: []string{fmt.Sprintf("changed since %s: %s", text.UTC(w.since), formatSources(changed))}}
	}
	switch {
	case len(gathered.Mounts) > 0:
		return w.checkMounts(gathered, result)
	case !result.changed:
		result.pending = "no source that KICK follows has changed since " + text.UTC(w.since)
		if len(w.requiredChanges.ForbiddenSecrets) > 0 {
			result.pending += "; " + policy.SecretsNotFollowed
		}
	}
	return result
}

// checkMounts adds the proof for the Secrets Store CSI driver. The cluster does not show when a store changed, but a new Pod mounts what
// the store holds. The user's time may be earlier than the change, so it only counts once a change or a restart has followed it. Until
// then the Pods have to be younger than the call.
func (w *waiter) checkMounts(gathered *assess.Facts, result sinceResult) sinceResult {
	bound := w.startedAt
	if result.changed = result.changed || !requeststatus.StampTime(gathered.Stamp).Before(w.since); result.changed {
		bound = w.since.Truncate(time.Second)
	}
	hint := fmt.Sprintf("kubectl kick restart %s -n %s", w.key.ID().String(), w.key.Namespace)
	if len(gathered.Referenced.Pods) > 0 {
		hint += ", and delete the Pods of deployment/" + gathered.Referenced.Name
	}
	for _, mount := range gathered.Mounts {
		if !mount.MountedSince.IsZero() && mount.MountedSince.Before(bound) {
			result.pending = fmt.Sprintf("cannot verify that every Pod got new files of %s since %s; if the CSI driver's rotation is off, "+
				"only new Pods get the files, so run: %s", mount.Class.Source, text.UTC(w.since), hint)
		}
	}
	result.messages = append(result.messages, "every Pod mounted its CSI volumes after "+text.UTC(bound)+", so it has the changes made until then")
	return result
}
