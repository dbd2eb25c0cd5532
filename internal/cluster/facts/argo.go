package facts

import (
	"context"
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/disruption"
)

// AskRunner looks for a workload that runs the template of a managed one.
func (g *Gathering) AskRunner(ctx context.Context) error {
	if g.Facts.Runner = (assess.Runner{}); !g.Facts.Scope.Managed() {
		return nil
	}
	runner, err := g.Scopes.Workloads.Runner(ctx, g.Workload)
	if errors.Is(err, workload.ErrRolloutsUnseen) || apierrors.IsForbidden(err) {
		g.Facts.Runner.Unseen = true
		return nil
	}
	if runner == nil {
		return err
	}
	scope, err := g.Scopes.Of(ctx, runner)
	g.Facts.Runner = assess.Runner{ID: runner.Key.ID(), Managed: scope.Managed()}
	return err
}

// supplyEvicted lists the Pods of an Argo Rollout. They also stand for its revision and the state of its restart.
func (g *Gathering) supplyEvicted(ctx context.Context) error {
	evidence := &g.Facts.Evidence
	if !evidence.PodsRead {
		if err := g.supplyPods(ctx, false); err != nil {
			return err
		}
	}
	evicted, err := g.inspection.Evicted(ctx, g.Now())
	if err != nil {
		return err
	}
	evicted.Eviction.Budgets, err = g.Scopes.Budgets.In(ctx, g.Workload.Key.Namespace)
	if err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	slices.SortFunc(evicted.Eviction.Budgets, func(a, b disruption.Budget) int { return strings.Compare(a.Name, b.Name) })
	evidence.Rollout, evidence.Revision, evidence.RevisionRead, g.Facts.Eviction = evicted.State, evicted.Revision, true, &evicted.Eviction
	return nil
}
