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
			advice = ": no Pod uses it, and nothing else is left to wait for, so you can now delete it or replace the value"
		case place.Unused:
			advice = ": no Pod uses it; if an operator keeps the old value valid through it, leave it until this command says that you " +
				"can delete it, and otherwise update or delete it now"
		}
		lines = append(lines, place.Message()+advice)
	}
	if len(lines) > 0 && !r.anyPlaceInUse() { // The wait does not reach its end, at which it would show these.
		lines = append(lines, r.caveats()...)
	}
	return lines
}

// unrelatedCopyHint is for a copy that lacks the expected value, and was never seen with the old one.
func (r *round) unrelatedCopyHint() []string {
	mayBeUnrelated := func(f revocation.Finding) bool {
		_, hadOldValue := r.Memory.Places[f.Source]
		return slices.Contains([]revocation.Kind{revocation.OtherValue, revocation.KeyMissing}, f.Kind) && !hadOldValue
	}
	if !r.withState || !slices.ContainsFunc(r.Findings, mayBeUnrelated) || len(r.copies.Sources) == 1 {
		return nil
	}
	return []string{"if " + r.goal.Source.DisplayName() + " is unrelated in some namespaces, name the others with -n or --namespaces; " +
		"the search for the old value still covers " + r.search.In.String()}
}
