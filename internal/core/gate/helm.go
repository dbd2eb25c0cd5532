package gate

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
)

// release blocks a workload until Helm has applied its manifests, and a change that belongs to a revision that has failed. The old
// template may not suit the new content.
func release(input Input) *Block {
	if !input.Stale || !input.Scope.WaitsForHelm() {
		return nil
	}
	hold := input.Release.Hold(input.helmQuestion())
	if hold == nil {
		return nil
	}
	return &Block{Wait: hold.Wait, Message: hold.Message, RecheckAt: hold.RecheckAt}
}

func (input Input) helmQuestion() helm.Question {
	return helm.Question{Brings: input.Brings, Deadline: input.Scope.RolloutDeadline(), Now: input.Now}
}

func whyReleaseAllows(input Input) string {
	release, newest := input.Release, input.Release.Newest()
	state := fmt.Sprintf("revision %d of the release %s is %s", newest.Number, release.ID, newest.Status)
	switch {
	case release.Name == "":
		return notApplicable
	case input.Scope.CannotRead(v1alpha1.Secret):
		return policy.SecretsNotFollowed + ", so it waits only for a release that Helm stores in ConfigMaps"
	case release.Unseen:
		return "the KickRequest is not waiting for the release " + release.String()
	case newest.Number == 0:
		return "Helm has no record of the release " + release.String()
	case len(release.Needed(input.helmQuestion())) == 0:
		return state
	case !input.Stale:
		return "checked only when Pods are stale; " + state
	default:
		return state + "; the KickRequest is not waiting for Helm, and only the KICK controller reads Helm's release records"
	}
}
