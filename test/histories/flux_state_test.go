package histories

import (
	"slices"

	"github.com/kick-dev/kick/test/histories/judge"
)

// fluxState is the state of the Kustomization or HelmRelease that deploys a workload.
type fluxState struct {
	absent, suspended, remote bool
	helmRelease               bool
	// ready is the status of the Ready condition.
	ready string
}

const ownerNotInSync = "its owner is not in sync"

// inSync is the state that allows restarts.
var inSync = fluxState{ready: "True"}

// setFluxState changes the state of the Kustomization of a workload.
func (c *cluster) setFluxState(key workloadKey, state fluxState) {
	c.trace.block(key, ownerNotInSync, state != inSync)
	c.trace.block(key, judge.HelmReleaseNotReady, false)
	c.logf("the Kustomization of %s is %+v", key, state)
	c.storeOwner(key, state)
}

func (c *cluster) storeOwner(key workloadKey, state fluxState) {
	c.owners[key] = state
	c.watcher.FluxChanged(key, state)
}

// reportToFlux gives the chart's HelmRelease, if any, the state of a revision. A rollback leaves the HelmRelease failed.
func (ch *chart) reportToFlux(r *chartRevision) {
	if !ch.underFlux {
		return
	}
	state := fluxState{helmRelease: true, ready: "Unknown"}
	switch {
	case r.status == "failed", r.rollbackTo > 0:
		state.ready = "False"
	case r.status == "deployed":
		state.ready = "True"
	}
	for _, w := range ch.workloads {
		ch.c.trace.block(w.key, ownerNotInSync, false)
		ch.c.storeOwner(w.key, state)
	}
	ch.blockHealthy(state.ready != "True")
}

// blockHealthy tells the judge whether the chart's HelmRelease, if any, forbids the restart of healthy workloads.
func (ch *chart) blockHealthy(blocks bool) {
	for _, w := range ch.workloads {
		ch.c.trace.block(w.key, judge.HelmReleaseNotReady, blocks && ch.underFlux)
	}
}

// failsAtOnce reports whether helm-controller gives up without waiting, because a Deployment has exceeded its progress deadline.
func (ch *chart) failsAtOnce() bool {
	return ch.underFlux && slices.ContainsFunc(ch.workloads, func(w *workload) bool { return w.status.failedAt.After(ch.appliedAt[w]) })
}
