package gate

import (
	"fmt"

	"github.com/kick-dev/kick/internal/core/stored"
)

// release blocks a workload while Helm works on its release. Helm may yet bring a new template, and the old one may not suit the new
// content. Failing Pods do not wait, because Helm may be waiting for them.
func release(input Input) *Block {
	if !input.Stale || input.Failing || !input.Scope.WaitsForHelm() {
		return nil
	}
	hold := input.Release.Hold(input.Scope.RolloutDeadline(), input.Now)
	if hold == nil {
		return nil
	}
	return &Block{Wait: stored.HelmInProgress, Message: hold.Message, RecheckAt: hold.RecheckAt}
}

func whyReleaseAllows(input Input) string {
	release := input.Release
	state := fmt.Sprintf("revision %d of the release %s is %s", release.Revision, release.ID, release.Status)
	switch {
	case release.Name == "":
		return notApplicable
	case release.Unseen:
		return "the request shows no wait for the release " + release.String()
	case release.Revision == 0:
		return "Helm has no record of the release " + release.String()
	case !release.Pending():
		return state
	case !input.Stale:
		return "asked only for stale Pods; " + state
	case input.Failing:
		return state + ", and Helm may be waiting for the Pods that fail"
	case input.Now.Before(release.WrittenAt.Add(input.Scope.RolloutDeadline())):
		return state + ", and its hook may be waiting for the restart"
	default:
		return state + ", and has not moved for " + input.Scope.RolloutDeadline().String()
	}
}
