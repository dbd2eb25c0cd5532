package histories

import (
	"context"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// flux stands in for the manager's reader of GitOps objects.
type flux struct{ m *manager }

func (f flux) Facts(_ context.Context, w *workloads.Workload, _ []v1alpha1.GitOpsProvider) gitops.Facts {
	return fluxFacts(keyOf(w.Key), f.m.owners[keyOf(w.Key)])
}

func (f flux) ReadLive(_ context.Context, cached gitops.Facts) (gitops.Facts, error) {
	key := workloadKey{cached.Workload.Kind, cached.Workload.Name}
	return fluxFacts(key, f.m.c.owners[key]), nil
}

func (flux) Presence(context.Context, v1alpha1.GitOpsProvider) gitops.Presence {
	return gitops.Available
}

// fluxFacts returns the GitOps facts of a workload whose Kustomization is in the given state.
func fluxFacts(key workloadKey, state fluxState) gitops.Facts {
	target := gitops.Workload{Kind: key.kind, Namespace: key.namespace(), Name: key.name}
	facts := gitops.Facts{Workload: target, Flux: gitops.Flux{Availability: gitops.Availability{Presence: gitops.Available}}}
	facts.ArgoCD.Presence = gitops.Absent
	if !state.absent {
		facts.Flux.Objects = []gitops.FluxObject{{
			Kind: gitops.Kustomization, Namespace: namespace, Name: "apps", Suspended: state.suspended, Remote: state.remote,
			Generation: 1, ObservedGeneration: 1, Ready: gitops.Condition{Status: state.ready, Reason: "Why", ObservedGeneration: 1},
			Inventory: []gitops.ID{target.ID()}, HasInventory: true,
		}}
	}
	if state.helmRelease {
		release := &facts.Flux.Objects[0]
		release.Kind = gitops.HelmRelease
		release.AttemptedGeneration = 1
		if state.ready != "True" {
			release.Reconciling = gitops.Condition{Status: "True", Reason: "Progressing", ObservedGeneration: 1}
		}
	}
	return facts
}
