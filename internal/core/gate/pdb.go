package gate

import (
	"time"

	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// workloadRecheckInterval is how often a restart that waits for other workloads is checked again. Not every change of those workloads
// triggers a reconcile.
const workloadRecheckInterval = time.Minute

// checkBudgets blocks a workload while one of its PodDisruptionBudgets allows no disruption.
func checkBudgets(input Input) *Block {
	if !input.Stale || input.BudgetMessage == "" || !input.Policy.RespectsBudgets() {
		return nil
	}
	return &Block{Wait: requeststatus.DisruptionBudget, Message: input.BudgetMessage, RecheckAt: input.Now.Add(workloadRecheckInterval)}
}

func whyBudgetsAllow(input Input) string {
	switch {
	case !input.HasBudget:
		return notApplicable
	case !input.Policy.RespectsBudgets():
		return "the policies ignore PodDisruptionBudgets"
	case input.BudgetMessage != "":
		return "checked only when Pods are stale; " + input.BudgetMessage
	default:
		return "no PodDisruptionBudget blocks the restart"
	}
}
