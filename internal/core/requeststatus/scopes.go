package requeststatus

import (
	"maps"
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Scopes returns the scopes in which a restart covers some of its changes. It covers the other changes in every scope.
func Scopes(restart *v1alpha1.Rollout) freshness.Scopes {
	if restart == nil || len(restart.CheckedScopes) == 0 {
		return nil
	}
	scopes := freshness.Scopes{}
	for _, checked := range restart.CheckedScopes {
		scopes[sourceref.Source{Kind: checked.Kind, Name: checked.Name}] = checked.Scope
	}
	return scopes
}

// SetScopes records the scopes of the changes that a restart lists as covered.
func SetScopes(restart *v1alpha1.Rollout, scopes freshness.Scopes) {
	restart.CheckedScopes = nil
	for _, change := range restart.Covers {
		if scope := scopes[sourceref.Source{Kind: change.Kind, Name: change.Name}]; scope != "" {
			restart.CheckedScopes = append(restart.CheckedScopes, v1alpha1.CheckedScope{Kind: change.Kind, Name: change.Name, Scope: scope})
		}
	}
}

// InScopes returns the status without the covered changes that were checked only in a narrower scope. A failed restart keeps them, or KICK
// would repeat it.
func InScopes(status *v1alpha1.KickRequestStatus, current freshness.Scopes) *v1alpha1.KickRequestStatus {
	if StageOf(status) == Failed {
		return status
	}
	return withoutChecks(status, current.WidenedSince(Scopes(status.CurrentRollout)))
}

// TrustEnded reports whether a request, which may be nil, records an adoption that its policies no longer trust.
func TrustEnded(status *v1alpha1.KickRequestStatus, policiesTrust bool) bool {
	return status != nil && status.AdoptedAt != nil && !policiesTrust
}

// WithoutObsoleteChecks returns the status without the covered changes that were checked in a narrower scope, or under a trust that has
// ended. KICK may have accepted an older Pod only because a revert brought back the content that adoption: Trust assumed the Pod to have.
func WithoutObsoleteChecks(status *v1alpha1.KickRequestStatus, current freshness.Scopes, policiesTrust bool) *v1alpha1.KickRequestStatus {
	checked := Scopes(status.CurrentRollout)
	if TrustEnded(status, policiesTrust) {
		return withoutChecks(status, slices.Collect(maps.Keys(checked)))
	}
	return withoutChecks(status, current.WidenedSince(checked))
}

// withoutChecks returns the status without the covered changes of some sources.
func withoutChecks(status *v1alpha1.KickRequestStatus, sources []sourceref.Source) *v1alpha1.KickRequestStatus {
	if len(sources) == 0 {
		return status
	}
	status = status.DeepCopy()
	restart := status.CurrentRollout
	restart.Covers = slices.DeleteFunc(restart.Covers, func(change v1alpha1.SourceChange) bool {
		return slices.Contains(sources, sourceref.Source{Kind: change.Kind, Name: change.Name})
	})
	SetScopes(restart, Scopes(restart))
	return status
}
