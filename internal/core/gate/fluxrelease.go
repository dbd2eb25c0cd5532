package gate

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// sourceWriteTime is how long a new revision has to replace an older change, such as the value with which the last upgrade failed. No
// record shows whether Helm is about to do so, and the quiet period of that change is long over.
const sourceWriteTime = 5 * time.Second

// duringRelease lifts the block of a HelmRelease that is installing or upgrading, if checkHelmRelease can take over. Only Helm's records
// show when the manifests are applied.
func (i Input) duringRelease(owner *gitops.FluxObject, block gitops.Block) *gitops.Block {
	const wayOut = "if Helm is waiting for Pods that need this restart, run kubectl kick restart --override"
	release := i.HelmRelease
	otherRelease := len(release.Revisions) > 0 && owner.NamesOtherRelease(release.Namespace, release.Name)
	startedAt := release.Newest().CreatedAt
	olderChange := !i.LatestChangeAt.IsZero() && i.LatestChangeAt.Before(startedAt)
	switch {
	case !i.Policy.WaitsForHelm():
		block.Message = textutil.JoinParts(block.Message,
			"with spec.restart.helm: Ignore, KICK does not check whether Helm has applied the manifests", wayOut)
	case olderChange && i.Now.Before(startedAt.Add(sourceWriteTime)):
		block.RecheckAt = startedAt.Add(sourceWriteTime)
	case release.ReportedOwnerWait:
		block.Message = textutil.JoinParts(block.Message, wayOut)
	case otherRelease, !release.FollowsDeploy(i.helmInput()):
		block.Message = textutil.JoinParts(block.Message, "KICK cannot see a running upgrade in Helm's release records", wayOut)
	case release.RunsPostHook() && !i.Urgent: // If the hook fails, the failed HelmRelease blocks the way back for Pods that work now.
		block.Message = textutil.JoinParts(block.Message, "Helm is running the hooks that follow the manifests", wayOut)
	default:
		return nil
	}
	return &block
}

// AwaitsHelmRelease reports whether a request waits while Flux reconciles its HelmRelease. A write to Helm's records can end that wait.
// The status may be nil.
func AwaitsHelmRelease(status *v1alpha1.KickRequestStatus) bool {
	if status == nil || status.Owner == nil {
		return false
	}
	return status.Owner.Kind == gitops.HelmRelease && status.Ready().Reason == v1alpha1.ReasonSyncInProgress
}
