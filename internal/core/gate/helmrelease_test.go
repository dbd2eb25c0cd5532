package gate_test

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/helm"
	"github.com/kick-dev/kick/internal/core/policy"
)

// fluxUpgrade is a HelmRelease whose upgrade has applied the manifest of a broken workload.
type fluxUpgrade struct {
	*gate.Input
	owner    *gitops.FluxObject
	revision *helm.Revision
}

func newFluxUpgrade() fluxUpgrade {
	w := gitops.Workload{Kind: v1alpha1.Deployment, Namespace: "shop", Name: "web"}
	owners := []gitops.FluxObject{{
		Kind: gitops.HelmRelease, Inventory: []gitops.ID{w.ID()}, HasInventory: true, ReleaseName: "web",
		Generation: 2, AttemptedGeneration: 2, ObservedGeneration: 1,
		Ready: gitops.Condition{Status: "Unknown", ObservedGeneration: 2}, Reconciling: gitops.Condition{Status: "True", ObservedGeneration: 2},
	}}
	revisions := []helm.Revision{
		{Number: 2, Status: "pending-upgrade", CreatedAt: noon, WrittenAt: noon, Record: &helm.Record{Progress: helm.Applying}},
	}
	return fluxUpgrade{owner: &owners[0], revision: &revisions[0], Input: &gate.Input{
		Policy: policy.Effective{Policies: []policy.Policy{gitOpsPolicy("a", v1alpha1.ProviderFlux, true)}}, Now: noon, Stale: true, Broken: true,
		Owners: gitops.Facts{Workload: w, Flux: gitops.Flux{Availability: gitops.Availability{Presence: gitops.Available}, Objects: owners}},
		HelmRelease: helm.Release{
			ID: helm.ID{Namespace: "shop", Name: "web"}, RecordsLoaded: true, WorkloadAppliedAt: noon, Revisions: revisions,
		},
	}}
}

func TestUnderAHelmReleaseOnlyABrokenWorkloadRestartsBeforeTheEnd(t *testing.T) {
	const forFlux, forHelm, failed = v1alpha1.ReasonSyncInProgress, v1alpha1.ReasonHelmInProgress, v1alpha1.ReasonOutOfSync
	const wayOut = "kubectl kick restart --override"
	inPlugin := func(broken bool, reported string) func(fluxUpgrade) {
		return func(u fluxUpgrade) {
			u.Broken = broken
			u.HelmRelease = helm.Release{FromRequestStatus: true, Forbidden: true}
			u.ReportedGate = &v1alpha1.Gate{Reason: reported}
		}
	}
	for name, tc := range map[string]struct {
		edit         func(fluxUpgrade)
		reason, says string
	}{
		"an upgrade has applied them":  {func(fluxUpgrade) {}, "", ""},
		"an install has applied them":  {func(u fluxUpgrade) { u.revision.Status = "pending-install" }, "", ""},
		"a reset began the upgrade":    {func(u fluxUpgrade) { u.owner.ReconcileRequested = true }, "", ""},
		"a migration runs":             {func(u fluxUpgrade) { u.revision.Record.Progress = helm.BeforeManifests }, forHelm, ""},
		"the records are not read yet": {func(u fluxUpgrade) { u.HelmRelease.RecordsLoaded = false }, forHelm, ""},
		"a read has failed":            {func(u fluxUpgrade) { u.revision.Record = &helm.Record{ReadError: "no", Unanswered: true} }, forHelm, ""},
		"the record is malformed":      {func(u fluxUpgrade) { u.revision.Record.ReadError = "no" }, forFlux, wayOut},
		"the records are elsewhere":    {func(u fluxUpgrade) { u.HelmRelease.Revisions = nil }, forFlux, wayOut},
		"the workload is healthy":      {func(u fluxUpgrade) { u.Broken = false }, forFlux, wayOut},
		"Helm rolls back":              {func(u fluxUpgrade) { u.revision.Status = "pending-rollback" }, "", ""},
		"it is suspended":              {func(u fluxUpgrade) { u.owner.Suspended = true }, v1alpha1.ReasonOwnerSuspended, ""},
		"it has failed":                {func(u fluxUpgrade) { u.owner.Ready.Status = "False" }, "", ""},
		"it has given up":              {func(u fluxUpgrade) { u.owner.Stalled.Status = "True" }, "", ""},
		"it is a Kustomization":        {func(u fluxUpgrade) { u.owner.Kind = gitops.Kustomization }, forFlux, "is being reconciled"},
		"a retry may be past its hook": {func(u fluxUpgrade) {
			u.revision.Record.Progress = helm.MaybeApplying
			u.HelmRelease.WorkloadAppliedAt = time.Time{}
			u.HelmRelease.Revisions = []helm.Revision{{Number: 1, Status: "deployed"}, *u.revision}
		}, forHelm, wayOut},
		"a later hook runs": {func(u fluxUpgrade) { u.revision.Record.Progress = helm.Applied }, "", ""},
		"it waits for a healthy workload": {func(u fluxUpgrade) {
			u.Broken = false
			u.revision.Record.HookWaitsForRestart = true
		}, "", ""},
		"Helm was killed in that hook": {func(u fluxUpgrade) {
			u.Broken = false
			u.revision.Record.HookWaitsForRestart = true
			u.Now = noon.Add(time.Hour)
		}, forFlux, wayOut},
		"the plugin sees the request wait": {inPlugin(true, forFlux), forFlux, wayOut},
		"the plugin sees a later wait":     {inPlugin(false, v1alpha1.ReasonQuietPeriod), "", ""},
		"the plugin sees an earlier wait":  {inPlugin(false, v1alpha1.ReasonOutsideSchedule), forFlux, wayOut},
		"the plugin may not read the owner": {func(u fluxUpgrade) {
			u.Owners = gitops.Facts{FromRequestStatus: true}
			u.ReportedGate = &v1alpha1.Gate{Reason: failed, Message: "as stored"}
		}, failed, "as stored"},
	} {
		t.Run(name, func(t *testing.T) {
			upgrade := newFluxUpgrade()
			tc.edit(upgrade)
			block := gate.Evaluate(*upgrade.Input)
			if block == nil {
				block = &gate.Block{}
			}
			if block.Reason != tc.reason || !strings.Contains(told(*upgrade.Input), tc.says) {
				t.Errorf("%q: %q, want %q: %q", block.Reason, told(*upgrade.Input), tc.reason, tc.says)
			}
		})
	}
}
