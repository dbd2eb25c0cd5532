// Package disruption decides whether the PodDisruptionBudgets of a workload have room for its restart. Kubernetes applies budgets to
// evictions only, so a rollout would ignore them.
package disruption

import (
	"fmt"
	"math"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Budget is a PodDisruptionBudget.
type Budget struct {
	Name     string
	Selector labels.Selector
	// Expected, Healthy and Demanded count Pods, as the budget's controller last did.
	Expected, Healthy, Demanded int
	// Pods are the selected Pods. They are listed only for a Doubtful budget.
	Pods []Pod
}

// uncounted is the demand of a budget whose status is behind its spec. Any missing Pod may then be one too many.
const uncounted = math.MaxInt

// Of reads a budget. A budget without a valid selector selects nothing.
func Of(object *policyv1.PodDisruptionBudget) Budget {
	selector, err := metav1.LabelSelectorAsSelector(object.Spec.Selector)
	if err != nil {
		selector = labels.Nothing()
	}
	budget := Budget{Name: object.Name, Selector: selector, Demanded: uncounted}
	if status := &object.Status; status.ObservedGeneration >= object.Generation {
		budget.Expected, budget.Healthy, budget.Demanded = int(status.ExpectedPods), int(status.CurrentHealthy), int(status.DesiredHealthy)
	}
	return budget
}

// Short reports whether the status may show a budget that has no room because Pods are missing.
func (b Budget) Short() bool {
	return b.Demanded == uncounted || b.Healthy <= b.Demanded && b.Healthy < b.Expected
}

// Doubtful reports whether only the Pods can show if there is room. The status of a budget may lag behind that of the workload.
func (b Budget) Doubtful(workload rollout.State) bool { return b.Short() || workload.Missing > 0 }

// Pod is a Pod under a budget that is not shutting down.
type Pod struct {
	Name string
	// Own is true for a Pod of the workload that is to restart.
	Own bool
	// Finished is true for a Pod that has ended for good. A budget counts such a Pod as missing until somebody deletes it.
	Finished, Ready bool
	// Awaits lists the sources for whose sake the kubelet does not start a container.
	Awaits []deps.Source
}

// PodOf reads a Pod.
func PodOf(pod *corev1.Pod, own bool) Pod {
	read := Pod{Name: pod.Name, Own: own, Finished: pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed}
	read.Ready = slices.ContainsFunc(pod.Status.Conditions, func(condition corev1.PodCondition) bool {
		return condition.Type == corev1.PodReady && condition.Status == corev1.ConditionTrue
	})
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if waiting := status.State.Waiting; waiting != nil && waiting.Reason == "CreateContainerConfigError" {
			for _, reference := range deps.Extract(&pod.Spec) {
				if blames(waiting.Message, pod.Namespace, reference.Source) {
					read.Awaits = append(read.Awaits, reference.Source)
				}
			}
		}
	}
	return read
}

// blames recognizes the kubelet's messages `secret "db" not found` and `couldn't find key password in Secret shop/db`.
func blames(message, namespace string, source deps.Source) bool {
	return strings.Contains(message, fmt.Sprintf("%s %q", strings.ToLower(string(source.Kind)), source.Name)) ||
		strings.HasSuffix(message, fmt.Sprintf("%s %s/%s", source.Kind, namespace, source.Name))
}

// Hold says which budget has no room for a restart that brings the changed sources, empty if all have.
func Hold(budgets []Budget, workload rollout.State, changed []deps.Source) string {
	for _, budget := range budgets {
		if !budget.Doubtful(workload) || !workload.Available { // A workload without an available Pod takes nothing from a budget.
			continue
		}
		if missing := budget.missing(workload, changed); missing != "" {
			return fmt.Sprintf("the PodDisruptionBudget %s has no room, because %s", budget.Name, missing)
		}
	}
	return ""
}

// missing says which Pods use up the budget, empty if it has room or the restart is their cure.
func (b Budget) missing(workload rollout.State, changed []deps.Source) string {
	var down []Pod
	ready := 0
	for _, pod := range b.Pods {
		switch {
		case pod.Ready:
			ready++
		case !pod.Finished:
			down = append(down, pod)
		}
	}
	absent := max(b.Expected-len(b.Pods), int(workload.Missing)-len(down))
	switch {
	case ready > b.Demanded || cures(down, workload, changed):
		return ""
	case len(down) == 1:
		return fmt.Sprintf("Pod %s is not ready", down[0].Name)
	case len(down) > 1:
		return fmt.Sprintf("Pod %s and %d more are not ready", down[0].Name, len(down)-1)
	case absent > 0:
		return fmt.Sprintf("only %d of %d Pods exist", ready, ready+absent)
	default:
		return "" // The budget never has room, and waiting would not give it any.
	}
}

// cures reports whether the restart replaces Pods that are down for want of the change, and no Pod is down for another reason. A
// rollout that is stuck halfway may always be replaced: it holds its share of the budget already, and only another one gives it back.
func cures(down []Pod, workload rollout.State, changed []deps.Source) bool {
	halfway := workload.Progress.Replaced > 0 && workload.Progress.Remaining > 0 && !workload.Partial
	otherwise := func(pod Pod) bool {
		return !slices.ContainsFunc(pod.Awaits, func(source deps.Source) bool { return slices.Contains(changed, source) })
	}
	return slices.ContainsFunc(down, func(pod Pod) bool { return pod.Own }) && (halfway || !slices.ContainsFunc(down, otherwise))
}
