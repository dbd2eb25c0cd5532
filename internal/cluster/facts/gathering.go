package facts

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gitops"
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
	// Mounts is asked only for workloads whose policies follow the Secrets Store CSI driver.
	Mounts Mounts
	// Now is the API server's time.
	Now func() time.Time
	// Local is the clock of the sightings. Only gatherings that use ForRequest need it.
	Local clock.PassiveClock
	// Since is when this process started. A workload created later may have taken over older Pods. Earlier workloads are assumed not
	// to have, since checking would cost a request for each workload of the cluster.
	Since time.Time
}

// Gathering collects the facts of one decision: the cheap ones first, the others when the decision asks for them.
type Gathering struct {
	*Gatherer
	// Workload as it was last read.
	Workload *workload.Workload
	// Facts gathered so far.
	Facts assess.Facts
	// Sighting and Notes may be set before the first facts are gathered.
	Sighting Sighting
	Notes    Notes
	// Request is the status of the workload's request, nil for none. ForRequest sets it.
	Request *v1alpha1.KickRequestStatus
	// ExpectsUntil is when AskPeers stops expecting a rotation to reach a peer, zero if it expects none.
	ExpectsUntil time.Time

	// trustsCache is true if a restart can be decided on the cached workload. The stamp is then bound to the cached version.
	trustsCache bool
	inspection  *workload.Inspection
	mounted     mounted
}

// Begin starts a gathering. Refresh or ForRequest has to follow.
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
	created := g.Workload.Object().GetCreationTimestamp().Time
	g.Facts.Namespace, g.Facts.Stamp, g.Facts.Owner = g.Workload.Key.Namespace, g.Workload.Stamp(), g.Workload.Owner()
	g.Facts.Peers, g.Facts.Budgets.PodsRead, g.Facts.ProgressedAt = nil, false, time.Time{}
	if g.Sighting.shows(g.Workload) {
		g.Facts.ProgressedAt = g.Now().Add(-g.Local.Since(g.Sighting.progressedAt))
	}
	g.Facts.Evidence = freshness.Evidence{CreatedAt: created, Rollout: g.Workload.Rollout(), Preceding: freshness.Changes{}}
	g.Facts.Evidence.Earlier = g.Notes.earlier(g.Workload.Version())
	if created.Before(g.Since) {
		g.Facts.Evidence.NoneOlder = created
	}
	if g.Notes.revision != nil && g.Notes.generation == g.Workload.Generation() {
		g.Facts.Evidence.Revision, g.Facts.Evidence.RevisionRead = g.Notes.revision, true
	}
	g.inspection = g.Scopes.Workloads.Inspect(g.Workload)
	if err := g.observeSources(ctx); err != nil {
		return err
	}
	return cmp.Or(g.observeSynced(ctx), g.observeMounts(ctx))
}

// ForRequest is Refresh for a decision that may lead to a stamp.
func (g *Gathering) ForRequest(ctx context.Context, present *v1alpha1.KickRequest) error {
	g.Request = &present.Status
	if err := g.Refresh(ctx); err != nil {
		return err
	}
	g.AskOwners(ctx)
	g.Facts.RequestGeneration, g.Facts.Manual = present.Generation, present.Spec.Manual
	if g.Facts.Proceed = present.Spec.Proceed; g.Facts.Proceed != nil {
		g.Facts.Target = g.Workload.Key.ID().String()
	}
	// The caches of GitOps objects are not in step with the cache of workloads.
	g.trustsCache = !assess.Unsettled(&present.Status, g.Workload.Stamp()) && len(g.Facts.Scope.Providers()) == 0
	evidence := &g.Facts.Evidence
	if rested := g.rested(); rested > 0 && evidence.Rollout.Complete && evidence.Rollout.Available {
		evidence.RunsSince = g.Now().Add(-rested)
	}
	return cmp.Or(g.AskRunner(ctx), g.AskRelease(ctx), g.AskBudgets(ctx))
}

// rested is how long the workload has been at rest, zero or less if it is not or the cache cannot tell.
func (g *Gathering) rested() time.Duration {
	if !g.trustsCache {
		return 0
	}
	return g.Sighting.rest(g.Workload, g.Local.Now()) - restedAfter
}

// still reports whether the Pods have been the same for so long that a lagging list shows them.
func (g *Gathering) still() bool { return g.rested() > 0 }

// Supply reads a fact that the decision lacks. The caller answers NeedRoom and NeedPeers itself.
func (g *Gathering) Supply(ctx context.Context, need assess.Need) (err error) {
	evidence := &g.Facts.Evidence
	if evidence.Rollout.Evicts && (need == assess.NeedRevision || need == assess.NeedPods) {
		return g.supplyEvicted(ctx)
	}
	switch need {
	case assess.NeedLive:
		err = g.supplyLive(ctx)
	case assess.NeedRevision:
		evidence.Revision, err = g.inspection.Revision(ctx)
		evidence.RevisionRead = err == nil
		g.Notes.generation, g.Notes.revision = g.Workload.Generation(), evidence.Revision
	case assess.NeedPods:
		// A lagging list is quicker and can show that a Pod is stale. The decision asks again before it calls all Pods fresh.
		err = g.supplyPods(ctx, !evidence.PodsRead && g.still())
	case assess.NeedStragglers:
		g.Facts.Stragglers, err = g.inspection.Stragglers(ctx, evidence.Revision)
	case assess.NeedObstacle:
		g.Facts.Obstacle.Text, err = g.inspection.Obstacle(ctx, g.Now())
		g.Facts.Obstacle.Asked = err == nil
	case assess.NeedBudgetPods:
		err = g.supplyBudgetPods(ctx)
	case assess.NeedHooks:
		err = g.supplyHooks(ctx)
	case assess.NeedKeys:
		err = g.supplyKeys(ctx)
	case assess.NeedNothing, assess.NeedRoom, assess.NeedPeers:
	}
	return err
}

// supplyPods lists the Pods, from the API server's cache if late is true.
func (g *Gathering) supplyPods(ctx context.Context, late bool) (err error) {
	evidence, list := &g.Facts.Evidence, g.inspection.Pods
	if evidence.PodsLate = late; late {
		list = g.inspection.LatePods
	}
	evidence.Pods, err = list(ctx)
	evidence.Pods = freshness.Declaring(evidence.Pods, g.Facts.References)
	evidence.PodsRead, g.mounted.pods = err == nil, g.inspection.Listed
	g.judgeMounts()
	return err
}

// PodsVersion is the version of the last list of Pods, from which a watch can go on.
func (g *Gathering) PodsVersion() string { return g.inspection.PodsVersion }

// supplyLive reads the workload and its owner from the API server, unless the cache will do. Evidence about the cached workload
// stays valid if the spec is the same.
func (g *Gathering) supplyLive(ctx context.Context) error {
	g.Facts.Live = true
	if g.trustsCache {
		return nil
	}
	live, err := g.Scopes.Workloads.Read(ctx, g.Workload.Key)
	if err != nil {
		return err
	}
	if live == nil || live.UID() != g.Workload.UID() {
		return fmt.Errorf("read workload %s: %w", g.Workload.Key, workload.ErrMoved)
	}
	sameSpec, evidence := g.Workload.Generation() == live.Generation(), g.Facts.Evidence
	if g.Workload.Version() != live.Version() {
		evidence.Earlier = freshness.Finding{} // The stale Pod may be gone.
	}
	g.Workload, g.Facts.Writes, g.Facts.Hazard = live, live.Writes(), live.Manifest().Hazard()
	if err := g.Refresh(ctx); err != nil {
		return err
	}
	if sameSpec && !evidence.Rollout.Evicts {
		if anew := g.Facts.Evidence; anew.PodsRead { // The rotations were judged on these Pods.
			evidence.Pods, evidence.PodsRead, evidence.PodsLate = anew.Pods, true, false
		}
		evidence.Rollout, evidence.Pods = live.Rollout(), freshness.Declaring(evidence.Pods, g.Facts.References)
		g.Facts.Evidence = evidence
	} else {
		g.Facts.Stragglers = nil
	}
	g.AskOwners(ctx)
	if len(g.Facts.Scope.Providers()) > 0 {
		g.Facts.Owners, err = g.Owners.Live(ctx, g.Facts.Owners)
	}
	return err
}

// AskOwners takes the facts from the caches of GitOps objects, if a policy asks for them.
func (g *Gathering) AskOwners(ctx context.Context) {
	g.Facts.Owners = gitops.Facts{}
	if providers := g.Facts.Scope.Providers(); len(providers) > 0 {
		g.Facts.Owners = g.Owners.Facts(ctx, g.Workload, providers)
	}
}
