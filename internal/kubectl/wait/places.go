package wait

import (
	"slices"

	"github.com/kick-dev/kick/internal/core/revocation"
	"github.com/kick-dev/kick/internal/kubectl/scan"
)

func isUnused(place scan.Place) bool { return place.Unused }

// anyPlaceInUse reports whether a new Pod could still get the old value.
func (r *round) anyPlaceInUse() bool {
	return slices.ContainsFunc(r.report().OldValue, func(place scan.Place) bool { return !place.Unused })
}

func (r *round) onlyUnusedSecretsLeft() bool {
	return len(r.Findings) == 1 && r.Findings.Has(revocation.OldValueFound) && !r.anyPlaceInUse()
}

// placeLines say where the old value is. A database operator revokes a password as soon as its Secret changes, so that has to come last.
func (r *round) placeLines() (lines []string) {
	for _, place := range r.report().OldValue {
		advice := ": replace the value there, or delete the object once nothing uses it"
		switch {
		case r.podsAreDone:
			advice = ": no Pod uses it, and nothing else is left to wait for in " + r.search.In.String() +
				"; unless clients elsewhere still need the old value, you can now delete it"
		case place.Unused:
			advice = ": no Pod uses it; if an operator keeps the old value valid through it, leave it until this command says that you " +
				"can delete it, and otherwise update or delete it now"
		case place.Immutable:
			advice = ": it is immutable, so store the new value under a new name, switch the workloads to that, and then delete it"
		case place.InPodSpec:
			advice = ": replace the value in the Pod template, and finish the rollout; a Job or a single Pod has to be created again"
		}
		lines = append(lines, place.Message()+advice)
	}
	if len(lines) > 0 && !r.anyPlaceInUse() { // The wait does not reach its end, at which it would show these.
		lines = append(lines, r.caveats()...)
	}
	return lines
}

// unrelatedCopyHint is for a copy that lacks the expected value, and may not be meant to get it.
func (r *round) unrelatedCopyHint() []string {
	mayBeUnrelated := func(f revocation.Finding) bool {
		_, hadOldValue := r.Memory.Places[f.Source]
		if f.Kind == revocation.OtherValue {
			return !hadOldValue || len(r.sourceOf(f).Consumers) == 0
		}
		return f.Kind == revocation.KeyMissing
	}
	if !r.withState || !slices.ContainsFunc(r.Findings, mayBeUnrelated) || len(r.copies.Sources) == 1 {
		return nil
	}
	return []string{"if " + r.goal.Source.DisplayName() + " is not meant to get that value in some namespaces, " +
		"name the others with -n or --namespaces; the search for the old value still covers " + r.search.In.String()}
}
