package gate

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkArgoRelease blocks an Argo Rollout whose newest change belongs to a release. spec.restartAt cannot skip a ReplicaSet, so the
// restart would run the old code with the settings of that release.
func checkArgoRelease(input Input) *Block {
	release := input.ArgoRelease
	changes := input.ReleaseChanges
	if !input.Stale || release == nil || len(changes) == 0 {
		return nil
	}
	source := changes.NewestFirst()[0]
	block := &Block{Wait: requeststatus.ReleaseInProgress, RecheckAt: input.Now.Add(workloadRecheckInterval)}
	var outlook, earlier string
	switch {
	case release.Failed:
		block.Wait = requeststatus.ReleaseFailed
		outlook = "that release has failed or was reverted, so the stable Pods keep the old value"
	case release.StuckOn != "":
		block.Wait = requeststatus.ReleaseFailed
		outlook = "the release cannot continue, because Pod " + release.StuckOn + " is not ready and has the old value"
		block.Steps = advice.Delete.On(advice.In(input.Namespace, "pod/"+release.StuckOn), "to replace that Pod")
	case release.Standby:
		outlook = "the Pods of earlier releases keep the old value until Argo Rollouts scales them down"
		block.Steps = append(advice.Say("wait"), advice.Restart.On(input.Target, block.Row().Purpose)...)
	default:
		outlook = "the stable Pods keep the old value until a promotion replaces them"
	}
	if len(changes) > 1 {
		earlier = "earlier changes wait too, because a restart delivers all changes together"
	}
	later := "a later change to any of the Rollout's Secrets or ConfigMaps restarts all Pods with the current values"
	if blocked := input.Eviction.BlockedMessage(); blocked != "" {
		later += " once they can be evicted: " + blocked
	}
	state := fmt.Sprintf("the change to %s is part of the Rollout's release %s, which began at %s",
		source.DisplayName(), release.PodTemplateHash, release.StartedAt.UTC().Format(time.RFC3339))
	block.Message = textutil.JoinParts(state, outlook, earlier, later)
	return block
}

func whyArgoReleaseAllows(input Input) string {
	if !input.Traits.HasReleases {
		return notApplicable
	}
	return "the latest change is not part of an unfinished release"
}
