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

// AskTemplateUser looks for a workload that runs the template of a managed one.
func (g *Gathering) AskTemplateUser(ctx context.Context) error {
	if g.Facts.TemplateUser = (assess.TemplateUser{}); !g.Facts.Scope.Managed() {
		return nil
	}
	runner, err := g.Scopes.Workloads.Runner(ctx, g.Workload)
	if errors.Is(err, workload.ErrRolloutsUnseen) || apierrors.IsForbidden(err) {
		g.Facts.TemplateUser.Unseen = true
		return nil
	}
	if runner == nil {
		return err
	}
	scope, err := g.Scopes.Of(ctx, runner)
	g.Facts.TemplateUser = assess.TemplateUser{ID: runner.Key.ID(), Managed: scope.Managed()}
	return err
}

// readEviction adds what the listed Pods show of an Argo Rollout. They also stand for its revision and the state of its restart.
func (g *Gathering) readEviction(ctx context.Context) error {
	evicted, err := g.inspection.Evicted(ctx, g.Now())
	if err != nil {
		return err
	}
	evicted.Eviction.Budgets, err = g.Scopes.Budgets.In(ctx, g.Workload.Key.Namespace)
	if err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	slices.SortFunc(evicted.Eviction.Budgets, func(a, b disruption.Budget) int { return strings.Compare(a.Name, b.Name) })
	g.Facts.Rollout, g.Facts.Revision, g.Facts.Eviction = evicted.State, evicted.Revision, &evicted.Eviction
	return nil
}
