package gate

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// othersRecheck is the longest pause while a restart waits for other workloads. Not every change of theirs wakes it.
const othersRecheck = time.Minute

// budget holds a workload while one of its PodDisruptionBudgets has no room.
func budget(input Input) *Block {
	if !input.Stale || input.Budget == "" || !input.Scope.RespectsBudgets() {
		return nil
	}
	return &Block{
		Phase: v1alpha1.PhaseWaitingForGate, Reason: v1alpha1.ReasonDisruptionBudget, Message: input.Budget,
		RecheckAt: input.Now.Add(othersRecheck),
	}
}

// canaries holds a workload until the canaries of its changes have passed.
func canaries(input Input) *Block {
	verdict := input.Canaries
	if !input.Stale || len(verdict.Awaited) == 0 || input.Scope.Canaries() == 0 {
		return nil
	}
	first, source := verdict.Awaited[0], fmt.Sprintf("%s %s", verdict.Source.Kind, verdict.Source.Name)
	block := &Block{
		Phase: v1alpha1.PhaseWaitingForGate, Reason: v1alpha1.ReasonAwaitingCanary, RecheckAt: input.Now.Add(othersRecheck),
		Message: fmt.Sprintf("the canary %s goes first with the change of %s, because %s", first.ID, source, first.Why()),
		Canary:  first.String(),
	}
	if verdict.Failed() {
		block.Reason = v1alpha1.ReasonCanaryFailed
		block.Message = fmt.Sprintf("the canary %[1]s failed with the change of %[2]s; correct the %[2]s, repair the canary, "+
			"or go on regardless: kubectl kick proceed -n %[3]s %[1]s", first.ID, source, input.Namespace)
		if input.Scope.ClusterAsksForCanaries() {
			block.Message += " --override"
		}
	}
	return block
}
