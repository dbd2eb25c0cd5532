package freshness

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Scopes says how much of each source counts for a workload. A Pod that is older than a change can be up to date in one scope and stale in
// a wider one: a write may revert the key that the Pod template names, and change another key.
type Scopes map[sourceref.Source]v1alpha1.SourceScope

// ScopeOf returns the scope of a reference. byKey is true if only the keys that the reference names count.
func ScopeOf(reference sourceref.Reference, byKey bool) v1alpha1.SourceScope {
	switch {
	case reference.Origin != sourceref.Template:
		return v1alpha1.ScopeAllContainers
	case byKey:
		return v1alpha1.ScopeKeys
	default:
		return v1alpha1.ScopeTemplate
	}
}

var narrowestFirst = []v1alpha1.SourceScope{v1alpha1.ScopeKeys, v1alpha1.ScopeTemplate, v1alpha1.ScopeAllContainers}

// WidenedSince lists the sources that have a wider scope than they had at an earlier check.
func (s Scopes) WidenedSince(checked Scopes) (widened []sourceref.Source) {
	for source, earlier := range checked {
		if slices.Index(narrowestFirst, s[source]) > slices.Index(narrowestFirst, earlier) {
			widened = append(widened, source)
		}
	}
	return widened
}

// CheckedScopes returns the scopes that the results rely on, because they accept Pods from before a change. A restart proves a change only
// in the scope that is recorded for it. The result is nil if every proof holds in all scopes.
func (r ChangeResults) CheckedScopes(current, recorded Scopes) Scopes {
	scopes := Scopes{}
	maps.Copy(scopes, recorded)
	for _, result := range r {
		switch scope := current[result.Source]; {
		case !result.HasOlderPods:
			delete(scopes, result.Source)
		case result.Proof == ByPods && scope != "":
			scopes[result.Source] = scope
		}
	}
	if len(scopes) == 0 {
		return nil // The manager keeps the result for each workload.
	}
	return scopes
}
