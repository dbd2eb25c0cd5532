package gate

import (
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
		return "the policies ignore PodDisruptionBudgets"
	case input.Budget != "":
		return "checked only when Pods are stale; " + input.Budget
	default:
		return "no PodDisruptionBudget blocks the restart"
	}
}
