package canary

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/timeutil"
)

// honors reports whether a kubectl kick proceed, which may be nil, counts for the workload being checked. Under a cluster policy with
// canaries, that needs an override.
func (i Input) honors(proceed *v1alpha1.Proceed) bool {
	if proceed == nil {
		return false
	}
	override := proceed.Override && !i.OverrideUnchecked
	return !i.Policy.AfterOverride(override, proceed.ClusterOverride).ClusterRequiresCanaries()
}

// proceedIn returns a decision in the trials that lets the workload being checked follow, nil for none.
func (i Input) proceedIn(trials Trials) *v1alpha1.Proceed {
	for _, trial := range trials {
		for _, proceed := range []*v1alpha1.Proceed{trial.Proceed, trial.FollowerProceed} {
			if i.honors(proceed) {
				return proceed
			}
		}
	}
	return nil
}

// Trial returns the ID with which a user ends the wait: that of the newest failed trial, or else that of the first awaited canary. It is
// empty if that canary has no trial.
func (a *Assignment) Trial() string {
	var newest time.Time
	for n, peer := range a.WaitsFor {
		if peer.State == Failed || n == 0 {
			newest = timeutil.Latest(newest, peer.RestartedAt)
		}
	}
	if newest.IsZero() {
		return ""
	}
	return v1alpha1.TrialID(newest)
}

// SkippedBy lists the awaited canaries to which the workload's own spec.proceed applies: the earlier ones that have failed, and last the
// one that it names. Once that one is skipped, the decision is used up, so it covers no later failure. A canary in another namespace needs
// allNamespaces, for which the webhook checks the permissions of the whole cluster.
func (a *Assignment) SkippedBy(proceed *v1alpha1.Proceed, input Input) (skipped []Peer) {
	if !input.honors(proceed) {
		return nil
	}
	isNamed := func(peer Peer) bool { return v1alpha1.TrialID(peer.RestartedAt) == proceed.Stamp }
	named := slices.IndexFunc(a.WaitsFor, isNamed)
	if named < 0 {
		return nil
	}
	for _, peer := range a.WaitsFor {
		permitted := peer.Namespace == a.Self.Namespace || proceed.AllNamespaces
		switch {
		case !permitted, peer.RestartedAt.IsZero():
		case isNamed(peer):
			skipped = append(skipped, peer)
		case peer.State == Failed && peer.RestartedAt.Before(a.WaitsFor[named].RestartedAt):
			skipped = slices.Insert(skipped, 0, peer)
		}
	}
	return skipped
}

// Bypasses lists the canaries of a restart's changes that a user has bypassed with kubectl kick proceed.
func (p *Peers) Bypasses(input Input) (bypasses []v1alpha1.CanaryPassage) {
	for _, peer := range p.Assign(input).passed {
		if peer.Proceed == nil {
			continue
		}
		override := peer.Proceed.Override && !input.OverrideUnchecked
		bypass := v1alpha1.CanaryPassage{Canary: peer.String(), RequestedBy: peer.Proceed.RequestedBy, Override: override}
		if peer.Namespace != p.Self.Namespace {
			bypass.Canary = "in another namespace"
		}
		if !slices.Contains(bypasses, bypass) {
			bypasses = append(bypasses, bypass)
		}
	}
	slices.SortFunc(bypasses, func(a, b v1alpha1.CanaryPassage) int { return strings.Compare(a.Canary, b.Canary) })
	return bypasses
}
