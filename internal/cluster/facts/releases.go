package facts

import (
	"context"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// releaseOf returns the Helm release that owns a workload, if a policy waits for it.
func (s *Scopes) releaseOf(ctx context.Context, w *workload.Workload, scope policy.Scope) (helm.Release, error) {
	if !scope.WaitsForHelm() {
		return helm.Release{}, nil
	}
	id := helm.Owning(w.Object())
	if id == (helm.ID{}) || s.Watched != nil && !slices.Contains(s.Watched, id.Namespace) {
		return helm.Release{}, nil
	}
	release, err := s.Sources.Release(ctx, id)
	if apierrors.IsForbidden(err) {
		return helm.Release{ID: id, Unseen: true}, nil
	}
	return release, err
}

// AskRelease takes the Helm release of the workload, without its hooks.
func (g *Gathering) AskRelease(ctx context.Context) (err error) {
	g.Facts.Release, err = g.Scopes.releaseOf(ctx, g.Workload, g.Facts.Scope)
	return err
}

// supplyHooks lists the hooks that a pending release may be running.
func (g *Gathering) supplyHooks(ctx context.Context) (err error) {
	if release := &g.Facts.Release; release.Pending() {
		release.Hooks, err = g.Scopes.Workloads.Hooks(ctx, release.Namespace)
		release.HooksRead = err == nil
	}
	return err
}

// releasing reports whether a consumer still waits for Helm. When a release ends, the requests of its workloads learn that one by one.
func (g *Gathering) releasing(ctx context.Context, consumer Consumer, its *v1alpha1.KickRequest) (bool, error) {
	if its == nil || stored.StageOf(&its.Status) != stored.AwaitingHelm {
		return false, nil
	}
	release, err := g.Scopes.releaseOf(ctx, consumer.Workload, consumer.Scope)
	return release.Unseen || release.Hold(consumer.Scope.RolloutDeadline(), g.Now()) != nil, err
}
