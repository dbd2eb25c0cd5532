package gate

import (
	"fmt"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
)

// checkHelmRelease blocks a workload until Helm has applied its manifests. It also blocks a change that belongs to a failed revision. In
// both cases the old template may not work with the new content.
func checkHelmRelease(input Input) *Block {
	if !input.Stale || !input.Policy.WaitsForHelm() {
		return nil
	}
	block := input.HelmRelease.Check(input.helmInput())
	if block == nil {
		return nil
	}
	result := &Block{Wait: block.Wait, Message: block.Message, RecheckAt: block.RecheckAt}
	result.Reported = block == input.HelmRelease.ReportedBlock
	if block.MayAwaitRestart {
		result.Steps = block.Row().Advice(input.Target)
	}
	return result
}

// HelmDoubt says how Helm may block the restart, if the caller has not read Helm's records. It is nil if Helm cannot.
func (i Input) HelmDoubt() *helm.Block {
	if !i.Stale || !i.Policy.WaitsForHelm() {
		return nil
	}
	return i.HelmRelease.Doubt(i.helmInput())
}

// helmRecordsUnread reports whether the manager has left the records unread, behind another block. The block of checkHelmRelease then
// only asks for them.
func (i Input) helmRecordsUnread() bool {
	release := i.HelmRelease
	return !release.FromRequestStatus && !release.RecordsLoaded && release.Name != ""
}

func (i Input) helmInput() helm.Input {
	return helm.Input{ChangesToDeliver: i.ReleaseChanges, Deadline: i.Policy.RolloutDeadline(), Now: i.Now}
}

func whyHelmReleaseAllows(input Input) string {
	release := input.HelmRelease
	newest := input.HelmRelease.Newest()
	state := fmt.Sprintf("revision %d of the release %s is %s", newest.Number, release.ID, newest.Status)
	switch {
	case release.Name == "":
		return notApplicable
	case input.Policy.KindForbidden(v1alpha1.Secret):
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
