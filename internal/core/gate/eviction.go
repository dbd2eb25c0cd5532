package gate

import (
	"cmp"

	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkEviction blocks an Argo Rollout if its controller would get stuck, or would leave no Pod serving. An override bypasses neither
// case.
func checkEviction(input Input) *Block {
	if !input.Stale {
		return nil
	}
	block := &Block{RecheckAt: input.Now.Add(workloadRecheckInterval)}
	blocked := input.Eviction.BlockedMessage()
	downtime := input.Eviction.DowntimeMessage()
	switch {
	case blocked != "":
		block.Wait = requeststatus.EvictionBlocked
		block.Message = blocked
	case downtime != "" && !input.Policy.AcceptsDowntime():
		block.Wait = requeststatus.Downtime
		block.Message = textutil.JoinParts(downtime,
			"add replicas beyond maxUnavailable, or allow the downtime with restart.downtime: Accept in the workload's policies")
	default:
		return nil
	}
	return block
}

func whyEvictionAllows(input Input) string {
	if !input.Traits.RestartsByEviction {
		return notApplicable
	}
	return cmp.Or(input.Eviction.BlockedMessage(), input.Eviction.DowntimeMessage(),
		"Argo Rollouts can evict the Pods while other Pods keep serving")
}
