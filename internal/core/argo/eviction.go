package argo

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/disruption"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Eviction holds the objects that decide whether the Argo Rollouts controller can evict the Pods in a restart. It is nil for a workload of
// another kind, and its exported methods then report nothing.
type Eviction struct {
	Rollout *Rollout
	// Pods are the Pods of the Rollout, and Budgets are all PodDisruptionBudgets of its namespace.
	Pods    []rollout.Pod
	Budgets []disruption.Budget
}

// BlockedMessage says why the controller could not evict the Pods, and what to do. It is empty if nothing blocks the evictions.
func (e *Eviction) BlockedMessage() string {
	switch {
	case e == nil:
		return ""
	case e.Rollout.condition("InvalidSpec").Status == metav1.ConditionTrue:
		return textutil.JoinParts("Argo Rollouts does not restart Pods while the Rollout has the condition InvalidSpec",
			"fix the Rollout's spec")
	case e.Rollout.ObservedGeneration() < e.Rollout.Generation:
		return cmp.Or(e.OverlappingBudgetsMessage(), notObservedMessage)
	default:
		return cmp.Or(e.OverlappingBudgetsMessage(), e.zeroDisruptionBudgetMessage(), e.unreadyPodsMessage())
	}
}

// OverlappingBudgetsMessage names budgets that select the same Pod. The API server fails the eviction of that Pod, and the controller then
// aborts its whole reconcile of the Rollout.
func (e *Eviction) OverlappingBudgetsMessage() string {
	if e == nil {
		return ""
	}
	for _, pod := range activePods(e.Pods) {
		var names []string
		for _, budget := range e.Budgets {
			if budget.Selector.Matches(pod.Labels) {
				names = append(names, budget.Name)
			}
		}
		if len(names) > 1 {
			slices.Sort(names)
			return textutil.JoinParts("the PodDisruptionBudgets "+textutil.JoinShort(names)+" select the same Pod, so its eviction would "+
				"fail and stall the Argo Rollouts controller, even for an abort", "make sure that only one budget selects the Pods")
		}
	}
	return ""
}

// zeroDisruptionBudgetMessage names a budget that never allows a disruption, so that the controller would wait forever.
func (e *Eviction) zeroDisruptionBudgetMessage() string {
	for _, budget := range e.Budgets {
		selected := func(pod *rollout.Pod) bool { return budget.Selector.Matches(pod.Labels) }
		if budget.NeverAllowsDisruptions() && slices.ContainsFunc(activePods(e.Pods), selected) {
			return textutil.JoinParts("the PodDisruptionBudget "+budget.Name+" allows no disruptions even when all Pods are ready, so "+
				"Argo Rollouts cannot evict any", "relax the budget, or add replicas if its minAvailable is a fixed number")
		}
	}
	return ""
}

// unreadyPodsMessage reports unready or missing Pods that use up maxUnavailable. The controller does not evict unready Pods either.
func (e *Eviction) unreadyPodsMessage() string {
	desired, _ := e.Rollout.replicaCounts()
	var unready []string
	ready := int32(0)
	for _, pod := range activePods(e.Pods) {
		if pod.Ready {
			ready++
		} else {
			unready = append(unready, pod.Name)
		}
	}
	notEvicting := fmt.Sprintf("Argo Rollouts does not evict Pods while only %d of %d Pods are ready", ready, desired)
	switch {
	case desired-ready < e.Rollout.maxUnavailable():
		return ""
	case len(unready) == 0:
		return textutil.JoinParts(notEvicting, "the other Pods do not exist")
	default:
		return textutil.JoinParts(notEvicting, "delete each Pod that does not recover: "+textutil.JoinShort(unready), e.abortAdvice())
	}
}

// abortAdvice is for unready Pods of an unfinished release. If their template is broken, deleting them does not help.
func (e *Eviction) abortAdvice() string {
	ofRelease := func(pod *rollout.Pod) bool {
		return pod.Labels[HashLabel] == e.Rollout.Status.CurrentPodHash && !pod.Ready
	}
	if !e.Rollout.promotable() || !slices.ContainsFunc(activePods(e.Pods), ofRelease) {
		return ""
	}
	return "if the Pods of the current release cannot become ready, abort the release"
}

// DowntimeMessage says which serving Pods a restart could evict all at once. It is empty if some Pods always keep serving.
func (e *Eviction) DowntimeMessage() string {
	if e == nil {
		return ""
	}
	for _, group := range e.Rollout.trafficGroups() {
		switch maxUnavailable := e.Rollout.maxUnavailable(); {
		case group.pods == 0 || group.pods > maxUnavailable:
		case group.pods == 1:
			return fmt.Sprintf("a restart would cause downtime: %s has one Pod, which Argo Rollouts evicts before it starts another",
				group.name)
		default:
			return fmt.Sprintf("a restart would cause downtime: %s has %d Pods, and maxUnavailable lets Argo Rollouts evict %d at a time",
				group.name, group.pods, maxUnavailable)
		}
	}
	return ""
}

// trafficGroup is a number of Pods that take the same traffic.
type trafficGroup struct {
	name string
	pods int32
}

// trafficGroups lists the groups of Pods that take traffic. One Service spreads traffic over all Pods, unless a selector or a router picks
// a revision.
func (r *Rollout) trafficGroups() (groups []trafficGroup) {
	var hashes []string
	switch strategy := r.Spec.Strategy; {
	case strategy.BlueGreen != nil:
		hashes = []string{cmp.Or(r.Status.BlueGreen.ActiveSelector, r.Status.StableRS)}
	case strategy.Canary != nil && strategy.Canary.TrafficRouting != nil:
		hashes = []string{r.Status.StableRS, r.Status.CurrentPodHash}
	case strategy.Canary != nil && strategy.Canary.StableService != "":
		hashes = []string{r.Status.StableRS}
	}
	for _, hash := range hashes {
		if set := r.replicaSet(hash); set != nil && len(r.ActiveReplicaSets()) > 1 {
			groups = append(groups, trafficGroup{"the serving ReplicaSet " + set.Name, desiredReplicas(set)})
		}
	}
	desired, _ := r.replicaCounts()
	return append(groups, trafficGroup{"the Rollout", desired})
}
