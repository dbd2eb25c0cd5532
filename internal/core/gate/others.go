package gate

import (
	"cmp"
	"fmt"
	"time"

	"github.com/kick-dev/kick/internal/core/stored"
)

// othersRecheck is the longest pause while a restart waits for other workloads. Not every change of theirs wakes it.
const othersRecheck = time.Minute

// budget blocks a workload while one of its PodDisruptionBudgets allows no disruption.
func budget(input Input) *Block {
	if !input.Stale || input.Budget == "" || !input.Scope.RespectsBudgets() {
		return nil
	}
	return &Block{Wait: stored.DisruptionBudget, Message: input.Budget, RecheckAt: input.Now.Add(othersRecheck)}
}

func whyBudgetsAllow(input Input) string {
	switch {
	case !input.HasBudget:
		return notApplicable
	case !input.Scope.RespectsBudgets():
		return "the policies ignore budgets"
	case input.Budget != "":
		return "asked only for stale Pods; " + input.Budget
	default:
		return "no missing Pod stands in the way"
	}
}

// canaries blocks a workload until the canaries of its changes have passed.
func canaries(input Input) *Block {
	verdict := input.Canaries
	if !input.Stale || len(verdict.Awaited) == 0 || input.Scope.Canaries() == 0 {
		return nil
	}
	first, source := verdict.Awaited[0], fmt.Sprintf("%s %s", verdict.Source.Kind, verdict.Source.Name)
	block := &Block{
		Wait: stored.AwaitingCanary, RecheckAt: input.Now.Add(othersRecheck),
		Message: fmt.Sprintf("the canary %s goes first with the change of %s, because %s", first.ID, source, first.Why()),
		Canary:  first.String(),
	}
	if verdict.Failed() {
		block.Wait = stored.CanaryFailed
		block.Message = fmt.Sprintf("the canary %[1]s failed with the change of %[2]s; correct the %[2]s, repair the canary, "+
			"or go on regardless: kubectl kick proceed -n %[3]s %[1]s", first.ID, source, input.Namespace)
		if input.Scope.ClusterAsksForCanaries() {
			block.Message += " --override"
		}
	}
	return block
}

func whyCanariesAllow(input Input) string {
	if input.Scope.Canaries() == 0 {
		return notApplicable
	}
	return cmp.Or(input.Canaries.Role(), "it waits for no canary")
}
