package gate

import "github.com/kick-dev/kick/api/v1alpha1"

// eviction holds a Rollout whose controller would get stuck, or would leave no Pod that serves. An override changes neither.
func eviction(input Input) *Block {
	if !input.Stale {
		return nil
	}
	block := &Block{Phase: v1alpha1.PhaseWaitingForGate, RecheckAt: input.Now.Add(othersRecheck)}
	switch blocked, downtime := input.Eviction.Blocked(), input.Eviction.Downtime(); {
	case blocked != "":
		block.Reason, block.Message = v1alpha1.ReasonEvictionBlocked, blocked
	case downtime != "" && !input.Scope.AcceptsDowntime():
		block.Reason = v1alpha1.ReasonDowntime
		block.Message = downtime + "; add replicas, or set restart.downtime: Accept in the policies"
	default:
		return nil
	}
	return block
}
