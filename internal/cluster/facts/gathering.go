package facts

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Owners knows what Argo CD and Flux say about workloads.
type Owners interface {
	// Facts answers from caches.
	Facts(context.Context, *workload.Workload, []v1alpha1.GitOpsProvider) gitops.Facts
	// Live reads the owners in the facts again from the API server.
	Live(context.Context, gitops.Facts) (gitops.Facts, error)
}

// Gatherer holds what all gatherings share.
type Gatherer struct {
	Scopes *Scopes
	Owners Owners
	// Releases reads the records of Helm. It is nil in the plugin, which goes by the request.
	Releases *source.ReleaseRecords
	// ComparesCopies is true if the records have their fingerprints. The plugin's have none, so it goes by the request for shared sources.
	ComparesCopies bool
	// Mounts is asked only for workloads whose policies follow the Secrets Store CSI driver.
	Mounts Mounts
	// Now is the API server's time.
	Now func() time.Time
	// Local is the clock of the sightings. Only gatherings with a Sighting need it.
	Local clock.PassiveClock
	// Since is when this process started. A workload created later may have taken over older Pods. Earlier workloads are assumed not
	// to have, since checking would cost a request for each workload of the cluster.
	Since time.Time
}

// Gathering collects the facts of one decision. What caches know and what runs under the workload comes first. Facts about other objects
// follow when the decision asks for them.
type Gathering struct {
	*Gatherer
	// Workload as it was last read.
	Workload *workload.Workload
	// Facts gathered so far.
	Facts assess.Facts
	// Sighting and Notes may be set before the first facts are gathered.
	Sighting Sighting
	Notes    Notes
	// Request is the status of the workload's request, nil for none.
	Request *v1alpha1.KickRequestStatus
	// ExpectsUntil is when AskPeers stops expecting a rotation to reach a peer, zero if it expects none.
	ExpectsUntil time.Time

	inspection *workload.Inspection
	mounted    mounted
	// listedAt is when the Pods were listed. reused is true if an earlier gathering did that.
	listedAt time.Time
	reused   bool
}

// Begin starts a gathering. Gather or Refresh has to follow.
func (g *Gatherer) Begin(target *workload.Workload) *Gathering {
	return &Gathering{Gatherer: g, Workload: target}
}

// Refresh takes the facts about the workload that cost no call to the API server.
func (g *Gathering) Refresh(ctx context.Context) (err error) {
	if g.Notes.workload != g.Workload.UID() {
		g.Notes = Notes{workload: g.Workload.UID()}
	}
	if g.Facts.Scope, err = g.Scopes.Of(ctx, g.Workload); err != nil {
		return err
	}
	g.Facts.Namespace, g.Facts.Name = g.Workload.Key.Namespace, g.Workload.Key.Name
	g.Facts.Target = g.Workload.Key.ID().String()
	g.Facts.Stamp, g.Facts.Owner = g.Workload.Stamp(), g.Workload.Owner()
	g.Facts.CreatedAt, g.Facts.Rollout = g.Workload.Object().GetCreationTimestamp().Time, g.Workload.Rollout()
	g.Facts.Labelled = g.Workload.Canary()
	g.Facts.Preceding, g.Facts.Checked = freshness.Changes{}, freshness.Coverage{Changes: g.Notes.checked}
	if g.Facts.CreatedAt.Before(g.Since) {
		g.Facts.Checked.Through = g.Facts.CreatedAt
	}
	if g.Sighting.shows(g.Workload) {
		g.Facts.ProgressedAt = g.Now().Add(-g.Local.Since(g.Sighting.progressedAt).Round(time.Microsecond))
	}
	g.inspection = g.Scopes.Workloads.Inspect(g.Workload)
	if err := g.observeSources(ctx); err != nil {
		return err
	}
	return cmp.Or(g.observeSynced(ctx), g.observeMounts(ctx), g.AskTemplateUser(ctx))
}

// Gather takes the facts that every decision starts from. The request is nil if the workload has none.
func (g *Gathering) Gather(ctx context.Context, present *v1alpha1.KickRequest) error {
	if present != nil {
		g.Request, g.Facts.RequestGeneration = &present.Status, present.Generation
		g.Facts.Manual = present.Spec.Manual
		g.Facts.Proceed = present.Spec.Proceed
	}
	if err := g.Refresh(ctx); err != nil {
		return err
	}
	if present != nil {
		g.AskOwners(ctx)
		if err := cmp.Or(g.AskRelease(ctx), g.AskBudgets(ctx)); err != nil {
			return err
		}
	}
	return g.takeSnapshot(ctx)
}

// Supply reads a fact that the decision lacks. The caller answers NeedRoom and the needs about canaries itself.
func (g *Gathering) Supply(ctx context.Context, need assess.Need) error {
	switch need {
	case assess.NeedLive:
		return g.supplyLive(ctx)
	case assess.NeedObstacle:
		return g.supplyObstacle(ctx)
	case assess.NeedBudgetPods:
		return g.supplyBudgetPods(ctx)
	case assess.NeedHelmRecords:
		q := helm.Question{Brings: g.Facts.Changes, Deadline: g.Facts.Scope.RolloutDeadline(), Now: g.Now()}
		return g.supplyRecords(ctx, &g.Facts.Release, g.Workload, q)
	case assess.NeedKeys:
		return g.supplyKeys(ctx)
	case assess.NeedNothing, assess.NeedRoom, assess.NeedPeers, assess.NeedCanaryPods:
	}
	return nil
}

func (g *Gathering) supplyObstacle(ctx context.Context) (err error) {
	if g.Facts.Stragglers, err = g.inspection.Stragglers(ctx, g.Facts.Revision); err != nil {
		return err
	}
	g.Facts.Obstacle.Text, err = g.inspection.Obstacle(ctx, g.Now())
	g.Facts.Obstacle.Asked = err == nil
	return err
}

// supplyLive reads the workload and its GitOps owner from the API server. The cache will do for a first stamp, which is bound to the
// cached version, unless the decision also depends on GitOps objects: their caches are not in step with that of workloads.
func (g *Gathering) supplyLive(ctx context.Context) error {
	g.Facts.Live = true
	asksOwner := len(g.Facts.Scope.Providers()) > 0
	if !asksOwner && !assess.Unsettled(g.Request, g.Workload.Stamp()) {
		return nil
	}
	live, err := g.Scopes.Workloads.Read(ctx, g.Workload.Key)
	if err != nil {
		return err
	}
	if live == nil || live.UID() != g.Workload.UID() {
		return fmt.Errorf("read workload %s: %w", g.Workload.Key, workload.ErrMoved)
	}
	moved := live.Version() != g.Workload.Version()
	if g.Workload = live; moved {
		if err := g.startOver(ctx); err != nil {
			return err
		}
	}
	g.Facts.Writes, g.Facts.Hazard = live.Writes(), live.Manifest().Hazard()
	if len(g.Facts.Scope.Providers()) > 0 {
		g.Facts.Owners, err = g.Owners.Live(ctx, g.Facts.Owners)
	}
	return err
}

// startOver gathers the facts again for a newer version of the workload.
func (g *Gathering) startOver(ctx context.Context) error {
	g.Facts.Peers, g.Facts.Budgets.Counted, g.Facts.Obstacle = nil, false, assess.Obstacle{}
	g.Facts.Stragglers, g.Facts.ProgressedAt = rollout.Stragglers{}, time.Time{}
	if err := g.Refresh(ctx); err != nil {
		return err
	}
	g.AskOwners(ctx)
	return cmp.Or(g.AskRelease(ctx), g.ReadSnapshot(ctx))
}

// AskOwners takes the facts from the caches of GitOps objects, if a policy asks for them.
func (g *Gathering) AskOwners(ctx context.Context) {
	g.Facts.Owners = gitops.Facts{}
	if providers := g.Facts.Scope.Providers(); len(providers) > 0 {
		g.Facts.Owners = g.Owners.Facts(ctx, g.Workload, providers)
	}
}
