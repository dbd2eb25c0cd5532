package facts

import (
	"context"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// Budgets serves the PodDisruptionBudgets of a namespace.
type Budgets interface {
	In(ctx context.Context, namespace string) ([]disruption.Budget, error)
}

// budgetsOf returns the budgets that select the Pod template of a workload, and the others that may select its Pods. Budgets that may not
// be listed count as absent.
func (r *Resolver) budgetsOf(ctx context.Context, w *workload.Workload) (own assess.Budgets, others []disruption.Budget, err error) {
	all, err := r.Budgets.In(ctx, w.Key.Namespace)
	if apierrors.IsForbidden(err) {
		return assess.Budgets{Forbidden: true}, nil, nil
	}
	for _, budget := range all {
		switch {
		case budget.Selector.Matches(w.PodLabels()):
			own.Matching = append(own.Matching, budget)
		case budget.MaySelect(w.Selector()):
			budget.ByAddedLabel = true
			others = append(others, budget)
		}
	}
	return own, others, err
}

// withNamed returns the budgets that select the Pod template, and the named ones among the others, sorted by name.
func withNamed(matching, others []disruption.Budget, names []string) []disruption.Budget {
	all := slices.DeleteFunc(slices.Concat(matching, others), func(b disruption.Budget) bool {
		return b.ByAddedLabel && !slices.Contains(names, b.Name)
	})
	slices.SortStableFunc(all, func(a, b disruption.Budget) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b disruption.Budget) bool { return a.Name == b.Name })
}

// SlotSpecOf returns the concurrency limits that a restart of the workload counts against. It lists the Pods if only they can show that.
func (r *Resolver) SlotSpecOf(ctx context.Context, w *workload.Workload) (gate.SlotSpec, error) {
	effective, err := r.EffectivePolicy(ctx, w)
	if err == nil {
		err = r.markSingleNamespace(ctx, &effective, w.Key.Namespace)
	}
	if err != nil {
		return gate.SlotSpec{}, err
	}
	budgets, others, err := r.budgetsOf(ctx, w)
	selection := disruption.Selection{Candidates: others}
	if len(others) > 0 {
		// An error must not keep a new leader from all work. The workload's own reconcile reports it, and corrects the spec.
		_ = r.Workloads.Inspect(w).ListPods(ctx, selection.Add)
	}
	return gate.NewSlotSpec(w.Key.Namespace, effective, withNamed(budgets.Matching, others, selection.Names), false), err
}

// readBudgets reads the budgets of the workload, without their Pods, and what else its slot spec needs.
func (g *Gathering) readBudgets(ctx context.Context) (err error) {
	if err := g.Resolver.markSingleNamespace(ctx, &g.Facts.Policy, g.Workload.Key.Namespace); err != nil {
		return err
	}
	g.Facts.Budgets, g.otherBudgets, err = g.Resolver.budgetsOf(ctx, g.Workload)
	g.Facts.Budgets.Matching = withNamed(g.Facts.Budgets.Matching, g.otherBudgets, g.ReconcileCache.budgetsOfPods)
	return err
}

// noteBudgetsOfPods adds the budgets that a list of Pods has shown. A running restart keeps its budgets, because its new Pods get their
// labels late.
func (g *Gathering) noteBudgetsOfPods(names []string) {
	if g.Request != nil && requeststatus.Restarting(g.Request) {
		names = sets.List(sets.New(names...).Insert(g.ReconcileCache.budgetsOfPods...))
	}
	if !slices.Equal(names, g.ReconcileCache.budgetsOfPods) {
		g.ReconcileCache.budgetsOfPods = names
		g.Facts.Budgets.Matching = withNamed(g.Facts.Budgets.Matching, g.otherBudgets, names)
		g.Facts.Budgets.PodsListed = false
	}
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
