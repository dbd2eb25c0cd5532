package request

import (
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// openCauses returns the changes that a request without a running restart is for. A source that no restart has covered, as in a new
// request, may not have changed for years. It is no cause if its last change precedes the one that opened the request.
func (d decision) openCauses() freshness.Changes {
	since := d.firstCauseAt()
	covered := requeststatus.Coverage(d.Restart).Changes
	causes := maps.Clone(d.UncoveredChanges)
	maps.DeleteFunc(causes, func(source sourceref.Source, at time.Time) bool {
		inLedger := source.Kind == v1alpha1.Secret || source.Kind == v1alpha1.ConfigMap // Other causes have no record but this one.
		return inLedger && covered[source].IsZero() && at.Before(since)
	})
	return causes
}

// firstCauseAt is the time of the oldest open change that a Pod lacks. If the Pods have them all by now, the request keeps its causes.
func (d decision) firstCauseAt() (first time.Time) {
	for _, result := range d.Results {
		lacking := result.Proof == freshness.Unproven || len(result.Terminating) > 0
		if lacking && result.ChangedAt.Equal(d.UncoveredChanges[result.Source]) {
			first = timeutil.Earliest(first, result.ChangedAt)
		}
	}
	if first.IsZero() && requeststatus.StageOf(d.before).Waiting() {
		first = requeststatus.OldestCauseAt(d.before)
	}
	return timeutil.Earliest(first, d.UncoveredChanges.Latest())
}

// setCauses lists changes with their consumed keys: those that changed since the last restart. If that restart does not cover the source,
// it lists the keys of the last change.
func (d decision) setCauses(status *v1alpha1.KickRequestStatus, changes freshness.Changes) {
	status.Causes = newestChanges(changes, maxCauses)
	status.CausesOmitted = int32(max(0, len(changes)-maxCauses))
	covered := requeststatus.Coverage(d.Restart).Changes
	for i := range status.Causes {
		cause := &status.Causes[i]
		source := sourceref.Source{Kind: cause.Kind, Name: cause.Name}
		since, known := covered[source]
		for _, key := range slices.Sorted(maps.Keys(d.facts.Keys[source])) {
			at := d.facts.Keys[source][key]
			changed := at.Equal(cause.ChangedAt.Time)
			if known {
				changed = at.After(since)
			}
			if changed && len(cause.Keys) < maxKeys {
				cause.Keys = append(cause.Keys, key)
			}
		}
	}
}
