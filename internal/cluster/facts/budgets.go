package facts

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
)

// Budgets serves the PodDisruptionBudgets of a namespace.
type Budgets interface {
	In(ctx context.Context, namespace string) ([]disruption.Budget, error)
}

// BudgetsOf returns the budgets that select the Pods of a workload, by name. Budgets that may not be listed count as absent.
func (s *Scopes) BudgetsOf(ctx context.Context, w *workload.Workload) (assess.Budgets, error) {
	all, err := s.Budgets.In(ctx, w.Key.Namespace)
	if apierrors.IsForbidden(err) {
		return assess.Budgets{Forbidden: true}, nil
	}
	own := slices.DeleteFunc(all, func(b disruption.Budget) bool { return !b.Selector.Matches(w.PodLabels()) })
	slices.SortFunc(own, func(a, b disruption.Budget) int { return strings.Compare(a.Name, b.Name) })
	return assess.Budgets{Selecting: own}, err
}

// ClaimOf returns what a restart of the workload counts against.
func (s *Scopes) ClaimOf(ctx context.Context, w *workload.Workload) (gate.Claim, error) {
	scope, err := s.Of(ctx, w)
	if err != nil {
		return gate.Claim{}, err
	}
	budgets, err := s.BudgetsOf(ctx, w)
	return gate.ClaimOf(w.Key.Namespace, scope, budgets.Selecting, false), err
}

// AskBudgets takes the budgets of the workload, without their Pods.
func (g *Gathering) AskBudgets(ctx context.Context) (err error) {
	g.Facts.Budgets, err = g.Scopes.BudgetsOf(ctx, g.Workload)
	return err
}

// supplyBudgetPods lists the Pods of each budget that may have no room.
func (g *Gathering) supplyBudgetPods(ctx context.Context) (err error) {
	for i := range g.Facts.Budgets.Selecting {
		if budget := &g.Facts.Budgets.Selecting[i]; budget.Doubtful(g.Facts.Rollout) {
			if budget.Pods, err = g.inspection.PodsUnder(ctx, *budget); err != nil {
				return err
			}
		}
	}
	g.Facts.Budgets.Counted = true
	return nil
}
