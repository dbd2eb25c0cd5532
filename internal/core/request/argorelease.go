package request

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// deployWaitReasons are the reasons that show a deploy in progress. A deploy may write the Pod template long after a source, for example
// after a migration.
var deployWaitReasons = []string{
	v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonSyncInProgress, v1alpha1.ReasonOutOfSync, v1alpha1.ReasonRolloutInProgress,
}

// argoRelease returns the release of an Argo Rollout that has to deliver the changes, nil for none. A restart delivers all changes or
// none, so the newest change decides. A manual restart belongs to no release, and a redirected restart does not count.
func (d decision) argoRelease() *argo.Release {
	changes := d.ChangesToDeliver
	if len(changes) == 0 {
		changes = d.UncoveredChanges
	}
	changes = d.releaseChanges(changes)
	if len(changes) == 0 || changes.NewestFirst()[0].Kind == v1alpha1.Manual {
		return nil
	}
	quiet, _ := d.facts.Policy.QuietPeriod()
	change := argo.Change{At: changes.Latest(), QuietPeriod: quiet, AwaitingDeploySince: deployedSince(d.before.Waited)}
	release := d.facts.Eviction.ReleaseOf(change, d.before.ArgoRelease)
	if release == nil {
		return nil
	}
	if d.Blocker.CannotStart { // No promotion is going to come.
		release.Failed = true
	}
	release.StuckOn = d.facts.Eviction.PodBlockingRelease(d.DownPods)
	return release
}

// releaseChanges returns those of the changes that decide whether a restart waits for a release, at their likely times. A manual restart
// ends that wait, but a script that runs kubectl rollout restart knows nothing of the release.
func (d decision) releaseChanges(changes freshness.Changes) freshness.Changes {
	if d.facts.Manual.Redirected() {
		changes = changes.Without(freshness.Coverage{Changes: requeststatus.ManualAsChange(d.facts.Manual)})
	}
	return changes.Backdated(d.facts.LikelyTimes)
}

func deployedSince(waited *v1alpha1.Wait) time.Time {
	other := func(reason string) bool { return !slices.Contains(deployWaitReasons, reason) }
	if waited == nil || slices.ContainsFunc(waited.Reasons, other) {
		return time.Time{}
	}
	return waited.Since.Time
}

// releaseToRecord is the release that the status keeps in a phase, so that it survives a change of leader, nil for none.
func (d decision) releaseToRecord(phase v1alpha1.Phase) *v1alpha1.ArgoRelease {
	if phase.Terminal() {
		return nil
	}
	if release := d.argoRelease(); release != nil {
		return &release.ArgoRelease
	}
	return d.before.ArgoRelease.DeepCopy()
}
