package freshness

import (
	"slices"
	"strings"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Proof names the evidence that the Pods are up to date with a change.
type Proof string

// The proofs.
const (
	// Unproven: some Pod may not have the change.
	Unproven Proof = "Unproven"
	// ByRestart: all Pods come from a restart that KICK made after it had seen the change.
	ByRestart Proof = "Stamp"
	// ByRevision: the revision of all Pods is no older than the change.
	ByRevision Proof = "Revision"
	// ByEviction: no Pod is older than the restartAt of its Argo Rollout, which is no older than the change.
	ByEviction Proof = "Eviction"
	// ByPods: no Pod has the reason ScheduledBeforeChange.
	ByPods Proof = "Pods"
	// ByTrust: the policies assume that the Pods have the change, because KICK did not see it happen.
	ByTrust Proof = "Trust"
)

// ChangeResult is the result of the check for one change.
type ChangeResult struct {
	sourceref.Source
	ChangedAt time.Time
	Proof     Proof
	// CoveredUntil is the time up to which a proof by the template covers changes. It is zero for other proofs.
	CoveredUntil time.Time
	// InTemplate is true if every Pod of the current template has the change. Pods of older templates may still run.
	InTemplate bool
	// InPods is true if the result of each Pod shows that the Pod is up to date, without the template.
	InPods bool
	// HasOlderPods is true if a Pod that is not terminating may have been scheduled before the change, whether or not it uses the source.
	HasOlderPods bool
	// Pods are the Pods that consume the source and are not terminating.
	Pods []PodResult
	// Terminating are the terminating Pods that may not have the change. They need no restart, but may still use old credentials.
	Terminating []*Pod
}

// PodResult is the result for one Pod.
type PodResult struct {
	*Pod
	Reason PodReason
}

// Results holds the result of each checked change.
type Results map[changeKey]*ChangeResult

type changeKey struct {
	source sourceref.Source
	at     time.Time
}

func keyOf(source sourceref.Source, at time.Time) changeKey {
	return changeKey{source, at.UTC().Round(0)}
}

// Of returns the results of some of the checked changes, newest first.
func (r Results) Of(changes Changes) ChangeResults {
	changeResults := make(ChangeResults, 0, len(changes))
	for _, source := range changes.NewestFirst() {
		changeResults = append(changeResults, r[keyOf(source, changes[source])])
	}
	return changeResults
}

// ChangeResults is a view of results. Its methods narrow the view.
type ChangeResults []*ChangeResult

// Unproven keeps the changes that some Pod may not have.
func (r ChangeResults) Unproven() ChangeResults {
	return r.filter(func(result *ChangeResult) bool { return result.Proof == Unproven })
}

// NotInPods keeps the changes that are newer than some Pod, whatever the template proves.
func (r ChangeResults) NotInPods() ChangeResults {
	return r.filter(func(result *ChangeResult) bool { return !result.InPods })
}

// NotInTemplate keeps the changes that are newer than the current template. No rollout of that template is sure to deliver them.
func (r ChangeResults) NotInTemplate() ChangeResults {
	return r.filter(func(result *ChangeResult) bool { return !result.InTemplate })
}

// OfValues leaves out a manual restart, which gives a new Pod nothing that an older Pod lacks.
func (r ChangeResults) OfValues() ChangeResults {
	return r.filter(func(result *ChangeResult) bool { return result.Kind != v1alpha1.Manual })
}

func (r ChangeResults) filter(keep func(*ChangeResult) bool) (kept ChangeResults) {
	for _, result := range r {
		if keep(result) {
			kept = append(kept, result)
		}
	}
	return kept
}

// Changes returns the changes in the view.
func (r ChangeResults) Changes() Changes {
	changes := make(Changes, len(r))
	for _, result := range r {
		changes[result.Source] = result.ChangedAt
	}
	return changes
}

// AnyPod reports whether the result for some Pod and change matches.
func (r ChangeResults) AnyPod(matches func(PodResult) bool) bool {
	return slices.ContainsFunc(r, func(result *ChangeResult) bool { return slices.ContainsFunc(result.Pods, matches) })
}

// Terminating returns the terminating Pods that may not have one of the changes, by name.
func (r ChangeResults) Terminating() (pods []*Pod) {
	for _, result := range r {
		pods = append(pods, result.Terminating...)
	}
	slices.SortFunc(pods, func(a, b *Pod) int { return strings.Compare(a.Name, b.Name) })
	return slices.Compact(pods)
}

// StalePods names the Pods that may not have the change, including terminating Pods. A nil result has none.
func (r *ChangeResult) StalePods() map[string]bool {
	names := map[string]bool{}
	if r == nil {
		return names
	}
	for _, pod := range r.Pods {
		names[pod.Name] = pod.Reason == ScheduledBeforeChange && r.Proof == Unproven
	}
	for _, pod := range r.Terminating {
		names[pod.Name] = true
	}
	return names
}
