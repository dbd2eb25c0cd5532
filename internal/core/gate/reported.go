package gate

import (
	"slices"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// The plugin reads no record of Helm, and its user may not be allowed to read the GitOps owner. It then goes by the request's status.

// reportedOwnerBlock repeats the wait in the request's status, if one of the GitOps checks has caused it.
func reportedOwnerBlock(input Input) *Block {
	reported := input.ReportedGate
	if reported == nil || len(input.Policy.Providers()) == 0 {
		return nil
	}
	wait := requeststatus.WaitFor(reported.Reason)
	hasSyncWindows := func(provider v1alpha1.GitOpsProvider) bool { return provider != v1alpha1.ProviderFlux }
	bySyncWindow := slices.ContainsFunc(input.Policy.Providers(), hasSyncWindows) &&
		wait == requeststatus.OutsideSchedule && checkSchedule(input) == nil
	byOwner := wait.Phase == v1alpha1.PhaseWaitingForOwner || wait.Phase == v1alpha1.PhaseWaitingForApplicationSync
	if !byOwner && !bySyncWindow && wait != requeststatus.ConfigurationError {
		return nil
	}
	return &Block{Wait: wait, Message: textutil.FirstPart(reported.Message), Reported: true, OpensAt: reported.RequeueAt}
}

// reportedAsNeeded reports whether the manager has let the restart past the owner's sync state. The Pods decide if the request has not
// come as far as that check.
func (i Input) reportedAsNeeded() bool {
	earlier := []string{
		v1alpha1.ReasonPolicySuspended, v1alpha1.ReasonDryRun, v1alpha1.ReasonOutsideSchedule, v1alpha1.ReasonNeverOpens,
		v1alpha1.ReasonScheduleInvalid, v1alpha1.ReasonMissingSource,
	}
	if i.ReportedGate == nil || slices.Contains(earlier, i.ReportedGate.Reason) {
		return i.Broken
	}
	return requeststatus.WaitFor(i.ReportedGate.Reason).Phase == v1alpha1.PhaseWaitingForGate
}

// OnlyManagerKnows reports whether some check depends on facts that the caller cannot read.
func (i Input) OnlyManagerKnows() bool {
	return i.Owners.FromRequestStatus || i.Canaries.Incomplete || i.HelmRelease.OnlyManagerKnows(i.helmInput())
}
