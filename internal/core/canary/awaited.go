package canary

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// AwaitedBy names the canary whose trial the gate of a request waits for, given the trials of each namespace. It is empty if another
// canary has failed with another change of the request, because the message of the gate may then be about that other canary.
func AwaitedBy(status *v1alpha1.KickRequestStatus, stored map[string]Trials) string {
	type candidate struct {
		ID
		trial v1alpha1.Trial
	}
	var candidates []candidate
	for namespace, trials := range stored {
		for _, trial := range trials {
			triesCause := func(cause v1alpha1.SourceChange) bool {
				return cause.Kind == trial.Change.Kind && cause.Name == trial.Change.Name
			}
			if status.CausesOmitted > 0 || slices.ContainsFunc(status.Causes, triesCause) {
				candidates = append(candidates, candidate{ID{Namespace: namespace, Kind: trial.Kind, Name: trial.Name}, trial})
			}
		}
	}
	i := slices.IndexFunc(candidates, func(c candidate) bool { return v1alpha1.TrialID(c.trial.StartedAt.Time) == status.Gate.Trial })
	if i < 0 {
		return ""
	}
	awaited := candidates[i]
	for _, other := range candidates {
		unrelated := other.ID != awaited.ID && SourceOf(other.trial) != SourceOf(awaited.trial)
		troubled := other.trial.Troubled || other.trial.Result == v1alpha1.TrialFailed
		if unrelated && troubled && other.trial.Result != v1alpha1.TrialPassed {
			return ""
		}
	}
	return awaited.Qualified()
}
