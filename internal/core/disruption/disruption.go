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
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Budget is a PodDisruptionBudget.
type Budget struct {
	Name     string
	Selector labels.Selector
	// Expected, Healthy and Demanded count Pods, as the budget's controller last did.
	Expected, Healthy, Demanded int
	// MinAvailable and MaxUnavailable are those of the spec.
	MinAvailable, MaxUnavailable *intstr.IntOrString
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
	budget.MinAvailable, budget.MaxUnavailable = object.Spec.MinAvailable, object.Spec.MaxUnavailable
	if status := &object.Status; status.ObservedGeneration >= object.Generation {
		budget.Expected, budget.Healthy, budget.Demanded = int(status.ExpectedPods), int(status.CurrentHealthy), int(status.DesiredHealthy)
	}
	return budget
}

// Short reports whether the status may show a budget that has no room because Pods are missing.
func (b Budget) Short() bool {
	return b.Demanded == uncounted || b.Healthy <= b.Demanded && b.Healthy < b.Expected
}

// Tight reports whether the budget permits no eviction although no Pod is missing.
func (b Budget) Tight() bool {
	return b.Demanded != uncounted && b.Expected > 0 && b.Demanded >= b.Expected
}

// Doubtful reports whether only the Pods can show if there is room. The status of a budget may lag behind that of the workload. A
// rollout that takes no ready Pod needs no room.
func (b Budget) Doubtful(workload rollout.State) bool {
	harmless := !workload.Available || workload.Keeps > 0 && workload.Keeps >= workload.Replicas
	return !harmless && (b.Short() || workload.Missing > 0)
}

// Pod is a Pod under a budget that is not shutting down.
type Pod struct {
	Name string
	// Own is true for a Pod of the workload that is to restart.
	Own bool
	// Task is true for a Pod that runs to completion, as that of a Job does. It is no member of a service.
	Task bool
	// Finished is true for a Pod that has ended for good. A budget counts such a Pod as missing until somebody deletes it.
	Finished, Ready bool
	// Awaits lists the sources for whose sake the kubelet does not start a container.
	Awaits []deps.Source
}

// PodOf reads a Pod.
func PodOf(pod *corev1.Pod, own bool) Pod {
	read := Pod{Name: pod.Name, Own: own, Finished: rollout.Finished(pod)}
	read.Task = pod.Spec.RestartPolicy == corev1.RestartPolicyNever || pod.Spec.RestartPolicy == corev1.RestartPolicyOnFailure
	read.Ready = rollout.Condition(pod, corev1.PodReady).Status == corev1.ConditionTrue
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
		if !budget.Doubtful(workload) || !budget.losesTo(workload) {
			continue
		}
		if missing := budget.members(workload).missing(workload, changed); missing != "" {
			return fmt.Sprintf("waiting for the PodDisruptionBudget %s, which allows no disruptions because %s", budget.Name, missing)
		}
	}
	return ""
}

// losesTo reports whether a rollout of the workload could leave the budget with fewer ready Pods than it has now.
func (b Budget) losesTo(workload rollout.State) bool {
	ready := int32(0)
	for _, pod := range b.Pods {
		if pod.Own && pod.Ready {
			ready++
		}
	}
	return workload.Keeps == 0 || ready > workload.Keeps
}

// members returns the budget without its tasks. The budget's controller counts them if minAvailable is a number. Otherwise it cannot
// count at all while the budget selects the Pod of a Job, so the spec has to say what the budget demands.
func (b Budget) members(workload rollout.State) Budget {
	all := len(b.Pods)
	b.Pods = slices.DeleteFunc(slices.Clone(b.Pods), func(pod Pod) bool { return pod.Task })
	tasks, expected := all-len(b.Pods), max(len(b.Pods), int(workload.Replicas))
	switch {
	case tasks == 0:
	case b.MinAvailable != nil && b.MinAvailable.Type == intstr.Int:
		b.Expected -= tasks
	case b.Demanded != uncounted:
	case b.MinAvailable != nil:
		b.Demanded, _ = intstr.GetScaledValueFromIntOrPercent(b.MinAvailable, expected, true)
	case b.MaxUnavailable != nil:
		spare, _ := intstr.GetScaledValueFromIntOrPercent(b.MaxUnavailable, expected, true)
		b.Demanded = expected - spare
	}
	return b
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
