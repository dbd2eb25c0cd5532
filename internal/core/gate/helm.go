package gate

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
)

// checkHelmRelease blocks a workload until Helm has applied its manifests, and a change that belongs to a revision that has failed. The old
// template may not suit the new content.
func checkHelmRelease(input Input) *Block {
	if !input.Stale || !input.Scope.WaitsForHelm() {
		return nil
	}
	toolBlock := input.HelmRelease.Check(input.helmInput())
	if toolBlock == nil {
		return nil
	}
	return &Block{Wait: toolBlock.Wait, Message: toolBlock.Message, RecheckAt: toolBlock.RecheckAt}
}

func (input Input) helmInput() helm.Input {
	return helm.Input{ChangesToDeliver: input.ChangesToDeliver, Deadline: input.Scope.RolloutDeadline(), Now: input.Now}
}

func whyHelmReleaseAllows(input Input) string {
	release := input.HelmRelease
	newest := input.HelmRelease.Newest()
	state := fmt.Sprintf("revision %d of the release %s is %s", newest.Number, release.ID, newest.Status)
	switch {
	case release.Name == "":
		return notApplicable
	case input.Scope.KindForbidden(v1alpha1.Secret):
		return policy.SecretsNotFollowed + ", so it waits only for a release that Helm stores in ConfigMaps"
	case release.Forbidden:
		return "the KickRequest is not waiting for the release " + release.String()
	case newest.Number == 0:
		return "Helm has no record of the release " + release.String()
	case len(release.RevisionsToRead(input.helmInput())) == 0:
		return state
	case !input.Stale:
		return "checked only when Pods are stale; " + state
	default:
		return state + "; the KickRequest is not waiting for Helm, and only the KICK controller reads Helm's release records"
	}
}
