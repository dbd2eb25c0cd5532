package scan

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
)

// Target is a managed workload whose Pods lack a change.
type Target struct {
	Workload *workload.Workload
	Scope    policy.Scope
	// PoliciesUnseen is true if further policies may apply, which the user may not read.
	PoliciesUnseen bool

	source    deps.Source
	changedAt time.Time
}

// Restarted reports whether KICK has begun a restart that includes the change, so that another restart would bring nothing new.
func (t *Target) Restarted(status *v1alpha1.KickRequestStatus) bool {
	last := status.CurrentRollout
	if last == nil || last.Stamp == "" {
		return false
	}
	covered := len(stored.Uncovered(status, freshness.Changes{t.source: t.changedAt})) == 0
	includes := covered || stored.TimeOf(last.Stamp).After(t.changedAt)
	stands := last.Stamp == t.Workload.Stamp() || status.Phase == v1alpha1.PhaseExecuting || status.Phase == v1alpha1.PhaseSucceeded
	return includes && stands
}

// targetOf returns nil if no restart by KICK can replace the stale Pods of an owner.
func (i *inventory) targetOf(u *use, pods []Pod) *Target {
	o := u.owner
	stays := slices.ContainsFunc(pods, func(pod Pod) bool { return pod.State.Stale() && !pod.Terminating })
	if !stays || o.workload == nil || u.history.metadata == nil || i.kickAbsent() {
		return nil
	}
	requested := o.request != nil && o.request.Status.Ready().Reason != v1alpha1.ReasonNotManaged
	managedUnseen := len(i.policiesUnseen) > 0 && requested
	switch {
	case !o.scope.Managed() && !managedUnseen:
		return nil
	case o.runsAs != "", o.workload.Rollout().OnDelete, o.scope.DryRun():
		return nil
	}
	return &Target{
		Workload: o.workload, Scope: o.scope, PoliciesUnseen: len(i.policiesUnseen) > 0,
		source: u.reference.Source, changedAt: u.changedAt(),
	}
}

// changedAt is the last change that counts for the owner.
func (u *use) changedAt() time.Time {
	reference := u.reference
	if len(u.keys) > 0 {
		reference, _ = onlyKeys(reference, u.keys)
	} else if u.line != nil {
		return u.line.ChangedAt
	}
	return u.history.reading(u.owner, policy.Scope{}, reference).ChangedAt
}
