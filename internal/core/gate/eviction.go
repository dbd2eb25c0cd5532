package gate

import (
	"cmp"

	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkEviction blocks a workload whose controller would get stuck while it removes the old Pods, and an Argo Rollout that would have no
// Pod serving. An override bypasses neither case.
func checkEviction(input Input) *Block {
	if !input.Stale {
		return nil
	}
	block := &Block{RecheckAt: input.Now.Add(workloadRecheckInterval)}
	blocked := cmp.Or(input.Eviction.BlockedMessage(), recreateBlockedMessage(input.PodBlockingRecreate))
	downtime := input.Eviction.DowntimeMessage()
	switch {
	case blocked != "":
		block.Wait = requeststatus.EvictionBlocked
		block.Message = blocked
	case downtime != "" && !input.Policy.AcceptsDowntime():
		block.Wait = requeststatus.Downtime
		block.Message = downtime
	default:
		return nil
	}
	return block
}

func recreateBlockedMessage(pod *freshness.Pod) string {
	if pod == nil {
		return ""
	}
	return textutil.JoinParts("Kubernetes cannot stop Pod "+pod.Name+" on node "+pod.Node,
		"with the Recreate strategy, a restart would leave the workload without Pods until that Pod is gone",
		"check the Pod's events, and repair or delete the node if it is down")
}

func whyEvictionAllows(input Input) string {
	if !input.Traits.RestartsByEviction {
		return notApplicable
	}
	return cmp.Or(input.Eviction.BlockedMessage(), input.Eviction.DowntimeMessage(),
		"Argo Rollouts can evict the Pods while other Pods keep serving")
}
