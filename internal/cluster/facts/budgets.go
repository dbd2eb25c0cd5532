package facts

import (
	"context"
	"slices"
	"strings"

	"github.com/go-logr/logr"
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

// BudgetsOf returns the budgets that select the Pods of a workload, sorted by name. Budgets that may not be listed count as absent.
func (r *Resolver) BudgetsOf(ctx context.Context, w *workload.Workload) (assess.Budgets, error) {
	all, err := r.Budgets.In(ctx, w.Key.Namespace)
	if apierrors.IsForbidden(err) {
		return assess.Budgets{Forbidden: true}, nil
	}
	own := slices.DeleteFunc(all, func(b disruption.Budget) bool { return !b.Selector.Matches(w.PodLabels()) })
	slices.SortFunc(own, func(a, b disruption.Budget) int { return strings.Compare(a.Name, b.Name) })
	return assess.Budgets{Matching: own}, err
}

// SlotSpecOf returns the concurrency limits that a restart of the workload counts against.
func (r *Resolver) SlotSpecOf(ctx context.Context, w *workload.Workload) (gate.SlotSpec, error) {
	effective, err := r.EffectivePolicy(ctx, w)
	if err == nil {
		err = r.markSingleNamespace(ctx, &effective, w.Key.Namespace)
	}
	if err != nil {
		return gate.SlotSpec{}, err
	}
	budgets, err := r.BudgetsOf(ctx, w)
	return gate.NewSlotSpec(w.Key.Namespace, effective, budgets.Matching, false), err
}

// readBudgets reads the budgets of the workload, without their Pods, and what else its slot spec needs.
func (g *Gathering) readBudgets(ctx context.Context) (err error) {
	if err := g.Resolver.markSingleNamespace(ctx, &g.Facts.Policy, g.Workload.Key.Namespace); err != nil {
		return err
	}
	g.Facts.Budgets, err = g.Resolver.BudgetsOf(ctx, g.Workload)
	return err
}

// readBudgetPods lists the Pods of each budget that may allow no disruption.
func (g *Gathering) readBudgetPods(ctx context.Context) (err error) {
	for i := range g.Facts.Budgets.Matching {
		if budget := &g.Facts.Budgets.Matching[i]; budget.NeedsPodList(g.Facts.Rollout) {
			if budget.Pods, err = g.inspection.PodsOfBudget(ctx, *budget); err != nil {
				return err
			}
			g.readServerVersion(ctx)
		}
	}
	g.Facts.Budgets.PodsListed = true
	return nil
}

// readServerVersion reads the version for each decision that depends on it, because a cluster can be upgraded or rolled back while KICK
// runs. A failure leaves the version unknown, so the budget applies in full until the next check.
func (g *Gathering) readServerVersion(ctx context.Context) {
	if g.Facts.Rollout.GatedMinAvailable == 0 || g.Resolver.ServerVersion == nil {
		return
	}
	var err error
	if g.Facts.Budgets.ServerVersion, err = g.Resolver.ServerVersion(ctx); err != nil {
		logr.FromContextOrDiscard(ctx).Error(err, "cannot read the server's version; ignoring a StatefulSet's maxUnavailable")
	}
}
