package gitopsreader

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
)

func TestAKustomizationChecksHealthWhen(t *testing.T) {
	const checking = `
metadata: {name: shop, generation: 2, annotations: {reconcile.fluxcd.io/requestedAt: "2026-08-06T11:59:58.7+00:00"}}
status:
  observedGeneration: 1
  lastHandledReconcileAt: "2026-08-06T10:00:00Z"
  conditions:
  - {type: Ready, status: Unknown, reason: Progressing, message: Reconciliation in progress, observedGeneration: 2, lastTransitionTime: "2026-08-06T11:59:59Z"}
  - {type: Reconciling, status: "True", reason: Progressing, message: Running health checks, observedGeneration: 2, lastTransitionTime: "2026-08-06T12:00:00Z"}
  - {type: Healthy, status: Unknown, reason: Progressing, message: Running health checks, observedGeneration: 2, lastTransitionTime: "2026-08-06T12:00:00Z"}
`
	for name, tc := range map[string]struct {
		old, with           string
		checking, requested bool
	}{
		"both conditions say so":      {"", "", true, false},
		"it was not requested":        {"requestedAt:", "forceAt:", true, false},
		"it is requested anew":        {"11:59:58.7", "12:05:00", true, true},
		"it is requested by a number": {"2026-08-06T11:59:58.7+00:00", "1786017598", true, true},
		"it applies again":            {"message: Running health checks, observedGeneration: 2, lastTransitionTime: \"2026-08-06T12:00:00Z\"}\n  - {type: Healthy", "message: Building manifests}\n  - {type: Healthy", false, true},
		"the checks were cancelled":   {`"True", reason: Progressing`, `"True", reason: ProgressingWithRetry`, false, true},
		"its spec has changed":        {"generation: 2", "generation: 3", false, true},
		"it is healthy":               {"{type: Healthy, status: Unknown", `{type: Healthy, status: "True"`, false, true},
	} {
		t.Run(name, func(t *testing.T) {
			text := strings.Replace(checking, tc.old, tc.with, 1)
			o, ok := parseFlux(Options{}, read(t, gitops.Kustomization, text)).(*gitops.FluxObject)
			if !ok || o.CheckingHealth != tc.checking || o.ReconcileRequested != tc.requested {
				t.Errorf("checks health: %t, want %t; requested: %t, want %t", o.CheckingHealth, tc.checking, o.ReconcileRequested, tc.requested)
			}
		})
	}
}

func TestParseInventoryID(t *testing.T) {
	for value, want := range map[string]gitops.ID{
		"prod_web_apps_Deployment":   {Kind: v1alpha1.Deployment, Namespace: "prod", Name: "web"},
		"prod_db_apps_StatefulSet":   {Kind: v1alpha1.StatefulSet, Namespace: "prod", Name: "db"},
		"prod_log_apps_DaemonSet":    {Kind: v1alpha1.DaemonSet, Namespace: "prod", Name: "log"},
		"prod_web_apps_ReplicaSet":   {},
		"prod_x__ConfigMap":          {},
		"prod_web_other_Deployment":  {},
		"prod_web_apps":              {},
		"prod_web_apps_Deployment_x": {},
	} {
		t.Run(value, func(t *testing.T) {
			if got, _ := parseInventoryID(value); got != want {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}
