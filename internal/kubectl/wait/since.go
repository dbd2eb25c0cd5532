package wait

import (
	"fmt"

	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/podreport"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// sinceResult says how far a workload meets --changed-since. The zero value stands for a wait without that flag.
type sinceResult struct {
	// changed is true if the workload shows a change since the time.
	changed bool
	// pending says what has yet to happen, empty for nothing. messages say what has happened.
	pending  string
	messages []string
}

// checkSince checks the condition of --changed-since, and formats the result.
func (w *waiter) checkSince(gathered *assess.Facts) (result sinceResult) {
	if w.options.Since.IsZero() {
		return result
	}
	checked := podreport.CheckChangedSince(w.requiredChanges.Changes, gathered, w.options.Since, w.options.StartedAt)
	result.changed = checked.Changed
	if len(checked.Sources) > 0 {
		result.messages = []string{fmt.Sprintf("changed since %s: %s", text.UTC(w.options.Since), formatSources(checked.Sources))}
	}
	switch {
	case len(gathered.Mounts) > 0:
		result.messages = append(result.messages,
			"every Pod mounted its CSI volumes after "+text.UTC(checked.MountsAfter)+", so it has the changes made until then")
		if older := checked.OlderMounts; len(older) > 0 {
			result.pending = w.olderMountMessage(older[len(older)-1], gathered.Referenced)
		}
	case !checked.Changed:
		result.pending = "no source that KICK follows has changed since " + text.UTC(w.options.Since)
		if len(w.requiredChanges.ForbiddenSecrets) > 0 {
			result.pending += "; " + policy.SecretsNotFollowed
		}
	}
	return result
}

func (w *waiter) olderMountMessage(class sourceref.Source, referenced assess.ReferencedDeployment) string {
	hint := fmt.Sprintf("kubectl kick restart %s -n %s", w.key.ID(), w.key.Namespace)
	if len(referenced.Pods) > 0 {
		hint += "; KICK does not restart the Pods of deployment/" + referenced.Name + ", so somebody has to replace those"
	}
	return fmt.Sprintf("cannot verify that every Pod got new files of %s since %s; if the CSI driver's rotation is off, "+
		"only new Pods get the files, so run: %s", class.DisplayName(), text.UTC(w.options.Since), hint)
}
