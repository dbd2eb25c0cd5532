package simulator

import (
	"slices"

	"github.com/kick-dev/kick/test/histories/judge"
)

// FluxState is the state of the Kustomization or HelmRelease that deploys a workload.
type FluxState struct {
	Absent, Suspended, Remote bool
	HelmRelease               bool
	// Ready is the status of the Ready condition.
	Ready string
}

const ownerNotInSync = "its owner is not in sync"

// InSync is the state that allows restarts.
var InSync = FluxState{Ready: "True"}

// SetFluxState changes the state of the Kustomization of a workload.
func (c *Cluster) SetFluxState(key WorkloadKey, state FluxState) {
	c.Trace.block(key, ownerNotInSync, state != InSync)
	c.Trace.block(key, judge.HelmReleaseNotReady, false)
	c.Logf("the Kustomization of %s is %+v", key, state)
	c.storeOwner(key, state)
}

func (c *Cluster) storeOwner(key WorkloadKey, state FluxState) {
	c.Owners[key] = state
	c.watcher.FluxChanged(key, state)
}

// ReportToFlux gives the chart's HelmRelease, if any, the state of a revision. A rollback leaves the HelmRelease failed.
func (ch *Chart) ReportToFlux(r *ChartRevision) {
	if !ch.UnderFlux {
		return
	}
	state := FluxState{HelmRelease: true, Ready: "Unknown"}
	switch {
	case r.status == "failed", r.RollbackTo > 0:
		state.Ready = "False"
	case r.status == "deployed":
		state.Ready = "True"
	}
	for _, w := range ch.Workloads {
		ch.c.Trace.block(w.Key, ownerNotInSync, false)
		ch.c.storeOwner(w.Key, state)
	}
	ch.blockHealthy(state.Ready != "True")
}

// blockHealthy tells the judge whether the chart's HelmRelease, if any, forbids the restart of healthy workloads.
func (ch *Chart) blockHealthy(blocks bool) {
	for _, w := range ch.Workloads {
		ch.c.Trace.block(w.Key, judge.HelmReleaseNotReady, blocks && ch.UnderFlux)
	}
}

// failsAtOnce reports whether helm-controller gives up without waiting, because a Deployment has exceeded its progress deadline.
func (ch *Chart) failsAtOnce() bool {
	return ch.UnderFlux && slices.ContainsFunc(ch.Workloads, func(w *Workload) bool { return w.status.failedAt.After(ch.appliedAt[w]) })
}
