package gitopsreader

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
)

const syncThatAwaitsHealth = `
metadata: {namespace: argocd, name: shop}
operation: {sync: {revision: c2}}
spec: {destination: {name: in-cluster}}
status:
  sync: {status: OutOfSync}
  resources: [{kind: Deployment, group: apps, name: web, namespace: shop, status: OutOfSync}]
  operationState:
    phase: Running
    message: waiting for healthy state of networking.k8s.io/Ingress/web and 1 more resources
    operation: {sync: {revision: c2, dryRun: false}}
    syncResult:
      resources:
      - {group: batch, kind: Job, name: migrate, hookType: Sync, hookPhase: Succeeded}
      - {group: apps, kind: Deployment, namespace: shop, name: web, status: Synced, hookPhase: Running}
      - {group: networking.k8s.io, kind: Ingress, hookPhase: Running, status: Synced}
`

func TestWhichResultsOfASyncAllowARestart(t *testing.T) {
	for name, tc := range map[string]struct {
		from, to string
		allows   bool
	}{
		"the workload is applied":            {"", "", true},
		"only another resource is unhealthy": {"Synced, hookPhase: Running", "Synced, hookPhase: Succeeded", true},
		"a retry has applied it again":       {"phase: Running", "phase: Running\n    retryCount: 1", true},
		"a retry is due":                     {"phase: Running", "phase: Running\n    finishedAt: '2026-08-06T12:00:00Z'", false},
		"the results are of an ended sync":   {"phase: Running", "phase: Succeeded", false},
		"they are of another revision":       {"revision: c2}", "revision: c3}", false},
		"the sync is being terminated":       {"phase: Running", "phase: Terminating", false},
		"a dry run":                          {"dryRun: false", "dryRun: true", false},
		"a hook of the same wave runs":       {"hookPhase: Succeeded", "hookPhase: Running", false},
		"another resource has failed":        {"Ingress, hookPhase: Running", "Ingress, hookPhase: Failed", false},
		"the workload is pruned":             {"web, status: Synced", "web, status: Pruned", false},
		"another name":                       {"shop, name: web", "shop, name: api", false},
		"another namespace":                  {"shop, name: web", "test, name: web", false},
		"another kind":                       {"apps, kind: Deployment", "apps, kind: StatefulSet", false},
		"another group":                      {"apps, kind: Deployment", "example.com, kind: Deployment", false},
	} {
		t.Run(name, func(t *testing.T) {
			object := read(t, applicationKind, strings.Replace(syncThatAwaitsHealth, tc.from, tc.to, 1))
			facts := gitops.Facts{Workload: gitops.Workload{Kind: v1alpha1.Deployment, Namespace: "shop", Name: "web"}}
			facts.ArgoCD.Presence = gitops.Available
			facts.ArgoCD.Applications = []gitops.Application{*parseApplication(Options{}, object).(*gitops.Application)}
			owner, block := facts.Owner(v1alpha1.ProviderArgoCD)
			if block != nil {
				t.Fatal(block.Message)
			}
			if block := owner.CheckSynced(); (block == nil) != tc.allows {
				t.Errorf("blocked by %+v, want allowed: %t", block, tc.allows)
			}
		})
	}
}
