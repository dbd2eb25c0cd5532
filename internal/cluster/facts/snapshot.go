package facts

import (
	"context"
	"maps"
	"time"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/assess"
	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/podsecurity"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/trial"
)

// cachedPodList is the list of Pods of a request that waits at the gate.
type cachedPodList struct {
	pods        []freshness.Pod
	nodes       rollout.Nodes
	podSecurity podsecurity.Check
	// version and changes say what the list is valid for. Pods that come, go or get ready change the version of their workload.
	version string
	changes freshness.Changes
}

// validFor reports whether the list, which may be nil, was made for this version of the workload and these changes.
func (l *cachedPodList) validFor(version string, changes freshness.Changes) bool {
	return l != nil && l.version == version && maps.EqualFunc(l.changes, changes, time.Time.Equal)
}

// readPods adds the Pods and the revision to the facts, unless the workload is idle or its status may be enough.
func (g *Gathering) readPods(ctx context.Context) error {
	cached := g.ReconcileCache.podList
	switch {
	case g.workloadIsLive, g.rotationsNeedPods(), g.olderPodsMayReadMore(), trial.NeedsPods(&g.Facts):
		return g.ReadSnapshot(ctx)
	case assess.Idle(g.Request, &g.Facts, g.Now()):
		return nil
	case cached.validFor(g.Workload.ResourceVersion(), g.Facts.Changes) && cached.podSecurity.SameLevel(g.podSecurityLevel):
		g.Facts.PodSecurity = cached.podSecurity
		pods := freshness.WithDeclaredSources(cached.pods, g.Facts.References)
		g.Facts.Snapshot = freshness.Snapshot{Pods: pods, Nodes: cached.nodes, Revision: g.ReconcileCache.revision}
		g.reused = true
		return nil
	case request.FollowsDeploy(g.Request, g.Facts.Rollout, !g.Workload.GenerationNotObserved()):
		g.Facts.PodsLeftOut = true
		g.Facts.Snapshot = freshness.Snapshot{}
		// If a list of Pods follows, it must not rely on ReplicaSets that were listed before it.
		return g.readRevision(ctx, g.Resolver.Workloads.Inspect(g.Workload))
	default:
		return g.ReadSnapshot(ctx)
	}
}

// ReadSnapshot lists the Pods of the workload, reads the nodes that matter, and finds its current revision.
func (g *Gathering) ReadSnapshot(ctx context.Context) error {
	g.reused = false
	g.Facts.PodsLeftOut = false
	g.Facts.PodsListedAt = g.Now()
	g.Facts.PodSecurity = g.podSecurityLevel
	selection := disruption.Selection{Candidates: g.otherBudgets}
	if err := g.inspection.ListPods(ctx, g.Facts.PodSecurity.Add, selection.Add); err != nil {
		return err
	}
	g.noteBudgetsOfPods(selection.Names)
	g.Facts.Pods = freshness.WithDeclaredSources(g.inspection.Pods.Evidence, g.Facts.References)
	if g.Facts.Rollout.RestartsByEviction { // Only the Pods show the state of such a rollout, and with it the revision.
		if err := g.readEviction(ctx); err != nil {
			return err
		}
	}
	g.observeOlderPods()
	g.checkMounts()
	if err := g.readRevision(ctx, g.inspection); err != nil {
		return err
	}
	g.Facts.PodSummary = rollout.SummarizePods(g.inspection.Pods.OfRollout, g.Facts.Revision)
	g.Facts.Nodes = rollout.Nodes{}
	if err := g.readNodes(ctx); err != nil {
		return err
	}
	return g.readReferenced(ctx)
}

func (g *Gathering) readNodes(ctx context.Context) (err error) {
	for err == nil {
		names := g.Facts.RolloutAt(g.Now()).NodesToRead(g.Request)
		if len(names) == 0 {
			break
		}
		g.Facts.Nodes, err = g.inspection.Nodes(ctx, names, g.Facts.Nodes)
	}
	return err
}

// readRevision finds the current revision, unless the Pods are proof enough. The revision of a workload's generation never changes.
func (g *Gathering) readRevision(ctx context.Context, inspection *workload.Inspection) (err error) {
	if g.Facts.Rollout.RestartsByEviction {
		return nil
	}
	if g.ReconcileCache.revision == nil || g.ReconcileCache.generation != g.Workload.Generation() {
		g.ReconcileCache.generation = g.Workload.Generation()
		g.ReconcileCache.revision = nil
		if g.workloadIsLive || trial.NeedsPods(&g.Facts) || assess.NeedsRevision(g.Request, &g.Facts) {
			g.ReconcileCache.revision, err = inspection.Revision(ctx)
		}
	}
	g.Facts.Revision = g.ReconcileCache.revision
	return err
}

// PodListTooOldFor reports whether a step came from a cached list of Pods and needs a new one. A cached list is only good for waiting at
// the gate.
func (g *Gathering) PodListTooOldFor(step request.Step) bool {
	return g.reused && step.Status.Gate == nil
}

// Remember keeps what later gatherings need of a step.
func (g *Gathering) Remember(step request.Step) {
	g.ReconcileCache.requestOpen = g.Request != nil && !step.Status.Phase.Terminal()
	g.ReconcileCache.podList = nil
	if step.Status.Gate != nil && !g.gateChecksPods() {
		g.ReconcileCache.podList = &cachedPodList{
			pods: g.Facts.Pods, nodes: g.Facts.Nodes, version: g.Workload.ResourceVersion(), changes: g.Facts.Changes,
			podSecurity: g.Facts.PodSecurity,
		}
	}
	if len(step.Checked) > 0 {
		g.ReconcileCache.checked = step.Checked
		g.ReconcileCache.checkedScopes = step.CheckedScopes
	}
}

// gateChecksPods reports whether the gate checks details of the Pods that do not change the version of the workload.
func (g *Gathering) gateChecksPods() bool {
	state := &g.Facts.Rollout
	awaitsTermination := state.Recreates && g.Facts.RolloutAt(g.Now()).LacksReadyPods()
	return !state.Complete || state.ProgressFromPods || awaitsTermination
}

// RecordRestart brings the facts up to date after KICK has written a stamp.
func (g *Gathering) RecordRestart(stamp string, now time.Time) {
	g.Facts = g.Facts.AfterRestart(stamp, now)
	g.reused = false
}

// PodsVersion is the resourceVersion of the list of Pods, from which a watch can continue.
func (g *Gathering) PodsVersion() string { return g.inspection.Pods.Version }
