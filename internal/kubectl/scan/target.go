package scan

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Target is a managed workload whose Pods lack a change.
type Target struct {
	Workload *workload.Workload
	Policy   policy.Effective
	// PoliciesForbidden is true if further policies may apply, which the user may not read.
	PoliciesForbidden bool
	// BlockingPod names an unready Pod that keeps the workload's controller from replacing any Pod, empty for none.
	BlockingPod string

	source    sourceref.Source
	changedAt time.Time
}

// Restarted reports whether KICK has begun a restart that includes the change, so that another restart would deliver nothing new.
func (t *Target) Restarted(status *v1alpha1.KickRequestStatus) bool {
	last := status.CurrentRollout
	if last == nil || last.Stamp == "" {
		return false
	}
	covered := len(requeststatus.Uncovered(status, freshness.Changes{t.source: t.changedAt})) == 0
	includes := covered || requeststatus.ParseRFC3339(last.Stamp).After(t.changedAt)
	inEffect := last.Stamp == t.Workload.Stamp() || status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseSucceeded
	return includes && inEffect
}

// targetOf returns nil if no restart by KICK can replace the stale Pods of an owner.
func (i *inventory) targetOf(u *sourceUse, pods []Pod) *Target {
	o := u.owner
	anyStaleRunning := slices.ContainsFunc(pods, func(pod Pod) bool { return pod.State.Stale() && !pod.Terminating })
	restartable := o.workload != nil && !i.kickAbsent()
	if !anyStaleRunning || !restartable || u.history.metadata == nil {
		return nil
	}
	requested := o.request != nil && o.request.Status.Ready().Reason != v1alpha1.ReasonNotManaged
	managedByForbiddenPolicy := len(i.forbiddenPolicyReads) > 0 && requested
	switch {
	case !o.effective.Managed() && !managedByForbiddenPolicy:
		return nil
	case o.templateUser != "", o.workload.RolloutState().OnDelete, o.effective.DryRun():
		return nil
	}
	return &Target{
		Workload: o.workload, Policy: o.effective, PoliciesForbidden: len(i.forbiddenPolicyReads) > 0,
		source: u.reference.Source, changedAt: u.changedAt(), BlockingPod: o.blockingPod(pods),
	}
}

// blockingPod passes over a Pod that is up to date and does not crash, because it is probably starting.
func (o *owner) blockingPod(results []Pod) string {
	for _, pod := range o.pods {
		stale := slices.ContainsFunc(results, func(result Pod) bool { return result.Name == pod.Name && result.State.Stale() })
		staysUnready := stale || pod.Crashing
		if o.workload.RolloutState().OrderedReady && pod.NotReady && staysUnready {
			return pod.Name
		}
	}
	return ""
}

// changedAt is the last change that counts for the owner.
func (u *sourceUse) changedAt() time.Time {
	reference := u.reference
	if len(u.keys) > 0 {
		reference = reference.OnlyKeys(u.keys)
	} else if u.changeResult != nil {
		return u.changeResult.ChangedAt
	}
	return u.history.readState(u.owner, policy.Effective{}, reference).ChangedAt
}
