package gitops_test

import (
	"testing"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
)

func TestASyncThatOnlyWaitsForHealthDoesNotBlock(t *testing.T) {
	const blocks = v1alpha1.ReasonSyncInProgress
	template := gitops.ListedWorkload{ID: gitops.ID{Kind: v1alpha1.Deployment, Namespace: "shop", Name: "template"}}
	for name, tc := range map[string]struct {
		edit   func(*gitops.Application)
		reason string
	}{
		"the workload is applied":            {func(*gitops.Application) {}, ""},
		"a refresh is requested":             {func(a *gitops.Application) { a.RefreshRequested = true }, ""},
		"an earlier wave runs":               {func(a *gitops.Application) { a.Operation.Applied = nil }, blocks},
		"it waits for a hook":                {func(a *gitops.Application) { a.Operation.Message = "waiting for completion of hook batch/Job/test" }, blocks},
		"a hook runs too":                    {func(a *gitops.Application) { a.Operation.HookRunning = true }, blocks},
		"it is failing":                      {func(a *gitops.Application) { a.Operation.Failing = true }, blocks},
		"the status is outdated":             {func(a *gitops.Application) { a.Sync.StatusTooLarge = true }, blocks},
		"the workloadRef is in a later wave": {func(a *gitops.Application) { a.Workloads = append(a.Workloads, template) }, blocks},
		"the workloadRef is applied too": {func(a *gitops.Application) {
			a.Workloads = append(a.Workloads, template)
			a.Operation.Applied = append(a.Operation.Applied, template.ID)
		}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			facts := argo(application(func(a *gitops.Application) {
				a.Operation = &gitops.Operation{Message: "waiting for healthy state of /Secret/db", Applied: []gitops.ID{a.Workloads[0].ID}}
			}, tc.edit))
			facts.Workload.TemplateFrom = template.ID
			checkSync(t, &facts, v1alpha1.ProviderArgoCD, "", tc.reason, "")
		})
	}
}
