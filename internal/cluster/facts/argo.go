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
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// readTemplateUser looks for a workload that runs the template of a managed workload.
func (g *Gathering) readTemplateUser(ctx context.Context) error {
	g.Facts.TemplateUser = assess.TemplateUser{}
	if !g.Facts.Policy.Managed() {
		return nil
	}
	templateUser, err := g.Resolver.Workloads.TemplateUser(ctx, g.Workload)
	if errors.Is(err, workload.ErrArgoRolloutsForbidden) || apierrors.IsForbidden(err) {
		g.Facts.TemplateUser.Forbidden = true
		return nil
	}
	if templateUser == nil {
		return err
	}
	effective, err := g.Resolver.EffectivePolicy(ctx, templateUser)
	g.Facts.TemplateUser = assess.TemplateUser{ID: templateUser.Key.ID(), Managed: effective.Managed()}
	return err
}

// readEviction adds what the listed Pods show of an Argo Rollout. The Pods also determine its revision and the state of its restart.
func (g *Gathering) readEviction(ctx context.Context) error {
	evicted, err := g.inspection.EvictionProgress(ctx, g.Now())
	if err != nil {
		return err
	}
	evicted.Eviction.Budgets, err = g.Resolver.Budgets.In(ctx, g.Workload.Key.Namespace)
	if err != nil && !apierrors.IsForbidden(err) {
		return err
	}
	slices.SortFunc(evicted.Eviction.Budgets, func(a, b disruption.Budget) int { return strings.Compare(a.Name, b.Name) })
	g.Facts.Rollout = evicted.State
	g.Facts.Revision = evicted.Revision
	g.Facts.Eviction = &evicted.Eviction
	return nil
}

// readReferenced lists the own Pods of the Deployment behind the workloadRef of an Argo Rollout. Their age decides whether they have
// a rotation of a SecretProviderClass.
func (g *Gathering) readReferenced(ctx context.Context) error {
	g.Facts.Referenced = assess.ReferencedDeployment{}
	key, refers := g.Workload.ReferencedWorkload()
	if !refers || !g.Facts.Rollout.SupportsWorkloadRef {
		return nil
	}
	deployment, err := g.Resolver.Workloads.GetCached(ctx, key)
	if deployment == nil {
		return err
	}
	inspection := g.Resolver.Workloads.Inspect(deployment)
	if err := inspection.ListPods(ctx); err != nil {
		return err
	}
	pods := freshness.WithDeclaredSources(inspection.Pods.Evidence, g.Facts.References)
	for i, found := range g.Facts.Mounts {
		own := csi.Check(found.Class, csi.Workload{Mounts: inspection.Pods.Mounts}, g.csiState.report)
		pods = found.AddAsSource(pods, inspection.Pods.Mounts)
		g.Facts.Mounts[i].MountedSince = timeutil.Earliest(found.MountedSince, own.MountedSince)
	}
	g.Facts.Referenced = assess.ReferencedDeployment{Name: key.Name, Pods: pods}
	return nil
}
