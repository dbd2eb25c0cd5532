package gitops_test

import (
	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
)

// web is the workload of the tests.
var web = gitops.Workload{Kind: v1alpha1.Deployment, Namespace: "shop", Name: "web"}

const inClusterServer = "https://kubernetes.default.svc"

// application is an Application of this cluster that lists web and is in sync with its spec.
func application(edits ...func(*gitops.Application)) gitops.Application {
	a := gitops.Application{
		Namespace: "argocd", Name: "shop", ControllerNamespace: "argocd",
		Destination: gitops.Destination{Server: inClusterServer, Namespace: "shop"}, AutoSync: true,
		Sync:      gitops.Sync{Status: "Synced"},
		Workloads: []gitops.ListedWorkload{{ID: web.ID(), Status: "Synced"}},
	}
	for _, edit := range edits {
		edit(&a)
	}
	return a
}

// argo are facts in which Argo CD alone is installed, with a project without windows.
func argo(applications ...gitops.Application) gitops.Facts {
	return gitops.Facts{
		Workload: web,
		ArgoCD: gitops.ArgoCD{
			Availability: gitops.Availability{Presence: gitops.Available},
			Applications: applications,
			ControlPlanes: map[string]gitops.ControlPlane{
				"argocd": {Projects: map[string]gitops.Project{"default": {Name: "default"}}},
			},
		},
		Flux: gitops.Flux{Availability: gitops.Availability{Presence: gitops.Absent}},
	}
}

// fluxObject is an object of this cluster that lists web and is reconciled.
func fluxObject(kind string, edits ...func(*gitops.FluxObject)) gitops.FluxObject {
	o := gitops.FluxObject{
		Kind: kind, Namespace: "flux-system", Name: "shop",
		Generation: 2, ObservedGeneration: 2, AttemptedGeneration: 2,
		Ready:     gitops.Condition{Status: "True", Reason: "ReconciliationSucceeded", ObservedGeneration: 2},
		Inventory: []gitops.ID{web.ID()}, HasInventory: true,
	}
	for _, edit := range edits {
		edit(&o)
	}
	return o
}

// flux are facts in which Flux alone is installed.
func flux(objects ...gitops.FluxObject) gitops.Facts {
	return gitops.Facts{
		Workload: web,
		ArgoCD:   gitops.ArgoCD{Availability: gitops.Availability{Presence: gitops.Absent}},
		Flux:     gitops.Flux{Availability: gitops.Availability{Presence: gitops.Available}, Objects: objects},
	}
}

func reasonOf(block *gitops.Block) string {
	if block == nil {
		return ""
	}
	return block.Reason
}
