package requeststatus

import (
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

// InScopes returns the status without the covered changes that were checked only in a narrower scope. A failed restart keeps them,
// or KICK would repeat it.
func InScopes(status *v1alpha1.KickRequestStatus, current freshness.Scopes) *v1alpha1.KickRequestStatus {
	recorded := Scopes(status.CurrentRollout)
	widened := current.WidenedSince(recorded)
	if len(widened) == 0 || StageOf(status) == Failed {
		return status
	}
	status = status.DeepCopy()
	restart := status.CurrentRollout
	restart.Covers = slices.DeleteFunc(restart.Covers, func(change v1alpha1.SourceChange) bool {
		return slices.Contains(widened, sourceref.Source{Kind: change.Kind, Name: change.Name})
	})
	SetScopes(restart, recorded)
	return status
}
