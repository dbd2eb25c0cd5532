package facts

import (
	"context"
	"errors"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/instant"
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

// readReferenced lists the own Pods of the Deployment behind the workloadRef of an Argo Rollout. A rotation of a class counts for them
// by their age.
func (g *Gathering) readReferenced(ctx context.Context) error {
	g.Facts.Referenced = assess.Referenced{}
	key, refers := g.Workload.Lender()
	if !refers || !g.Facts.Rollout.Evicts {
		return nil
	}
	deployment, err := g.Scopes.Workloads.Cached(ctx, key)
	if deployment == nil {
		return err
	}
	inspection := g.Scopes.Workloads.Inspect(deployment)
	if err := inspection.ListPods(ctx); err != nil {
		return err
	}
	pods := freshness.Declaring(freshness.PodsOf(inspection.Listed), g.Facts.References)
	for i, found := range g.Facts.Mounts {
		own := csi.Judge(found.Class, csi.Workload{Pods: inspection.Listed}, g.mounted.report)
		pods, g.Facts.Mounts[i].MountedSince = found.Mark(pods, inspection.Listed), instant.Earliest(found.MountedSince, own.MountedSince)
	}
	g.Facts.Referenced = assess.Referenced{Name: key.Name, Pods: pods}
	return nil
}
