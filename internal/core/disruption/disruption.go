// Package disruption decides whether the PodDisruptionBudgets of a workload allow its restart. Kubernetes applies budgets to evictions
// only, so a rollout would ignore them.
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

	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Budget is a PodDisruptionBudget.
type Budget struct {
	Name     string
	Selector labels.Selector
	// Expected, Healthy and Desired count Pods, as the budget's controller last did.
	Expected, Healthy, Desired int
	// MinAvailable and MaxUnavailable are those of the spec.
	MinAvailable, MaxUnavailable *intstr.IntOrString
	// ByAddedLabel is true if the budget selects Pods of the workload, and not its Pod template. It may then select only some of them.
	ByAddedLabel bool
	// Pods are the selected Pods. They are listed only if NeedsPodList is true.
	Pods []Pod
}

// unknownDesired is the value of Desired for a budget whose status is outdated. Any missing Pod may then be one too many.
const unknownDesired = math.MaxInt

// BudgetOf reads a budget. A budget without a valid selector selects nothing.
func BudgetOf(object *policyv1.PodDisruptionBudget) Budget {
	selector, err := metav1.LabelSelectorAsSelector(object.Spec.Selector)
	if err != nil {
		selector = labels.Nothing()
	}
	budget := Budget{Name: object.Name, Selector: selector, Desired: unknownDesired}
	budget.MinAvailable = object.Spec.MinAvailable
	budget.MaxUnavailable = object.Spec.MaxUnavailable
	if status := &object.Status; status.ObservedGeneration >= object.Generation {
		budget.Expected = int(status.ExpectedPods)
		budget.Healthy = int(status.CurrentHealthy)
		budget.Desired = int(status.DesiredHealthy)
	}
	return budget
}

// MayBeExhausted reports whether the status may show a budget that allows no disruptions because Pods are missing.
func (b Budget) MayBeExhausted() bool {
	if b.Desired == unknownDesired {
		return true
	}
	return b.Healthy <= b.Desired && b.Healthy < b.Expected
}

// NeverAllowsDisruptions reports whether the budget permits no eviction although no Pod is missing.
func (b Budget) NeverAllowsDisruptions() bool {
	return b.Desired != unknownDesired && b.Expected > 0 && b.Desired >= b.Expected
}

// NeedsPodList reports whether only the Pods can show if the budget allows a disruption. The status of a budget may lag behind the status
// of the workload. A rollout that removes no ready Pod is no disruption.
func (b Budget) NeedsPodList(workload rollout.State) bool {
	keepsAllReplicas := workload.MinAvailable > 0 && workload.MinAvailable >= workload.Replicas
	if !workload.Available || keepsAllReplicas {
		return false
	}
	return b.MayBeExhausted() || workload.Missing > 0
}

// Pod is a Pod that a budget selects and that is not terminating.
type Pod struct {
	Name string
	// OfWorkload is true for a Pod of the workload that is to restart.
	OfWorkload bool
	// RunsToCompletion is true for a Pod that runs to completion, such as the Pod of a Job. Such a Pod is not a replica of a service.
	RunsToCompletion bool
	// Finished is true for a Pod that has succeeded or failed. A budget counts such a Pod as missing until somebody deletes it.
	Finished, Ready bool
	// MissingSources lists the sources that keep the kubelet from starting a container, because they or their keys are missing.
	MissingSources []sourceref.Source
}

// PodOf reads a Pod.
func PodOf(pod *corev1.Pod, ofWorkload bool) Pod {
	read := Pod{Name: pod.Name, OfWorkload: ofWorkload, Finished: rollout.IsPodFinished(pod)}
	read.RunsToCompletion = pod.Spec.RestartPolicy == corev1.RestartPolicyNever || pod.Spec.RestartPolicy == corev1.RestartPolicyOnFailure
	read.Ready = rollout.PodCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
	for _, status := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		if waiting := status.State.Waiting; waiting != nil && waiting.Reason == "CreateContainerConfigError" {
			for _, reference := range sourceref.Extract(&pod.Spec) {
				if messageNamesSource(waiting.Message, pod.Namespace, reference.Source) {
					read.MissingSources = append(read.MissingSources, reference.Source)
				}
			}
		}
	}
	return read
}

// messageNamesSource recognizes the kubelet's messages `secret "db" not found` and `couldn't find key password in Secret shop/db`.
func messageNamesSource(message, namespace string, source sourceref.Source) bool {
	return strings.Contains(message, fmt.Sprintf("%s %q", strings.ToLower(string(source.Kind)), source.Name)) ||
		strings.HasSuffix(message, fmt.Sprintf("%s %s/%s", source.Kind, namespace, source.Name))
}

// Check returns a message that names the budget that blocks a restart for the changed sources. It is empty if no budget does.
func Check(budgets []Budget, workload rollout.State, changed []sourceref.Source) string {
	for _, budget := range budgets {
		if !budget.NeedsPodList(workload) || !budget.mayLoseReadyPods(workload) {
			continue
		}
		if missing := budget.withoutJobPods(workload).whyExhausted(workload, changed); missing != "" {
			return fmt.Sprintf("waiting for the PodDisruptionBudget %s, which allows no disruptions because %s", budget.Name, missing)
		}
	}
	return ""
}

// mayLoseReadyPods reports whether a rollout of the workload could leave the budget with fewer ready Pods than it has now.
func (b Budget) mayLoseReadyPods(workload rollout.State) bool {
	ready := int32(0)
	for _, pod := range b.Pods {
		if pod.OfWorkload && pod.Ready {
			ready++
		}
	}
	if b.ByAddedLabel && ready > 0 { // The rollout counts the other Pods too.
		ready = max(ready, workload.Replicas-workload.Missing)
	}
	return workload.MinAvailable == 0 || ready > workload.MinAvailable
}

// withoutJobPods returns the budget without the Pods that run to completion. The disruption controller counts such Pods if minAvailable
// is a number. Otherwise it cannot count at all while the budget selects the Pod of a Job, so Desired has to be computed from the spec.
func (b Budget) withoutJobPods(workload rollout.State) Budget {
	all := len(b.Pods)
	b.Pods = slices.DeleteFunc(slices.Clone(b.Pods), func(pod Pod) bool { return pod.RunsToCompletion })
	jobPods := all - len(b.Pods)
	expected := max(len(b.Pods), int(workload.Replicas))
	switch {
	case jobPods == 0:
	case b.MinAvailable != nil && b.MinAvailable.Type == intstr.Int:
		b.Expected -= jobPods
	case b.Desired != unknownDesired:
	case b.MinAvailable != nil:
		b.Desired, _ = intstr.GetScaledValueFromIntOrPercent(b.MinAvailable, expected, true)
	case b.MaxUnavailable != nil:
		maxUnavailable, _ := intstr.GetScaledValueFromIntOrPercent(b.MaxUnavailable, expected, true)
		b.Desired = expected - maxUnavailable
	}
	return b
}

// whyExhausted says which Pods use up the budget, empty if the budget allows a disruption or the restart fixes those Pods.
func (b Budget) whyExhausted(workload rollout.State, changed []sourceref.Source) string {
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
	case ready > b.Desired || restartFixes(down, workload, changed):
		return ""
	case len(down) == 1:
		return fmt.Sprintf("Pod %s is not ready", down[0].Name)
	case len(down) > 1:
		return fmt.Sprintf("Pod %s and %d more are not ready", down[0].Name, len(down)-1)
	case absent > 0:
		return fmt.Sprintf("only %d of %d Pods exist", ready, ready+absent)
	default:
		return "" // The budget never allows a disruption, so waiting would not help.
	}
}

// restartFixes reports whether the restart replaces Pods that are down because they lack the change, and no Pod is down for another
// reason. A rollout that is stuck halfway may always be replaced: it already uses its share of the budget, and only another rollout frees
// that share.
func restartFixes(down []Pod, workload rollout.State, changed []sourceref.Source) bool {
	partlyRolledOut := workload.Progress.Updated > 0 && workload.Progress.Remaining > 0 && !workload.Partitioned
	downForOtherReason := func(pod Pod) bool {
		return !slices.ContainsFunc(pod.MissingSources, func(source sourceref.Source) bool { return slices.Contains(changed, source) })
	}
	if !slices.ContainsFunc(down, func(pod Pod) bool { return pod.OfWorkload }) {
		return false
	}
	return partlyRolledOut || !slices.ContainsFunc(down, downForOtherReason)
}
