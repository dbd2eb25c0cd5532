package runner

import (
	"context"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/test/histories/simulator"
)

// flux stands in for the manager's reader of GitOps objects.
type flux struct{ m *Manager }

func (f flux) Facts(_ context.Context, w *workloads.Workload, _ []v1alpha1.GitOpsProvider) gitops.Facts {
	return fluxFacts(keyOf(w.Key), f.m.owners[keyOf(w.Key)])
}

func (f flux) ReadLive(_ context.Context, cached gitops.Facts) (gitops.Facts, error) {
	key := simulator.WorkloadKey{Kind: cached.Workload.Kind, Name: cached.Workload.Name}
	return fluxFacts(key, f.m.c.Owners[key]), nil
}

func (flux) Presence(context.Context, v1alpha1.GitOpsProvider) gitops.Presence {
	return gitops.Available
}

// fluxFacts returns the GitOps facts of a workload whose Kustomization is in the given state.
func fluxFacts(key simulator.WorkloadKey, state simulator.FluxState) gitops.Facts {
	target := gitops.Workload{Kind: key.Kind, Namespace: key.Namespace(), Name: key.Name}
	facts := gitops.Facts{Workload: target, Flux: gitops.Flux{Availability: gitops.Availability{Presence: gitops.Available}}}
	facts.ArgoCD.Presence = gitops.Absent
	if !state.Absent {
		facts.Flux.Objects = []gitops.FluxObject{{
			Kind: gitops.Kustomization, Namespace: simulator.Namespace, Name: "apps", Suspended: state.Suspended, Remote: state.Remote,
			Generation: 1, ObservedGeneration: 1, Ready: gitops.Condition{Status: state.Ready, Reason: "Why", ObservedGeneration: 1},
			Inventory: []gitops.ID{target.ID()}, HasInventory: true,
		}}
	}
	if state.HelmRelease {
		release := &facts.Flux.Objects[0]
		release.Kind = gitops.HelmRelease
		release.AttemptedGeneration = 1
		if state.Ready != "True" {
			release.Reconciling = gitops.Condition{Status: "True", Reason: "Progressing", ObservedGeneration: 1}
		}
	}
	return facts
}
