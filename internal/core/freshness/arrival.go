package freshness

import (
	"encoding/json"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// arrival returns when a Pod came to its node, zero if it has none. The API server dates a binding in the condition PodScheduled. A
// Pod that was created with its node has no binding, so its creation counts.
func arrival(pod *corev1.Pod) time.Time {
	if pod.Spec.NodeName == "" {
		return time.Time{}
	}
	for _, condition := range pod.Status.Conditions {
		bound := condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionTrue
		if bound && condition.LastTransitionTime.After(pod.CreationTimestamp.Time) && datedByServer(pod) {
			return condition.LastTransitionTime.Time
		}
	}
	return pod.CreationTimestamp.Time
}

// datedByServer reports whether the date of PodScheduled is that of a binding. Without a binding the kubelet adds the condition, by its
// own clock. The kubelet is the manager that owns startTime.
func datedByServer(pod *corev1.Pod) bool {
	return len(pod.ManagedFields) > 0 && !slices.ContainsFunc(pod.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool {
		if entry.Subresource != "status" || entry.FieldsV1 == nil {
			return false
		}
		var owned struct {
			Status struct {
				StartTime  *struct{}                 `json:"f:startTime"`
				Conditions map[string]map[string]any `json:"f:conditions"`
			} `json:"f:status"`
		}
		err := json.Unmarshal(entry.FieldsV1.GetRawBytes(), &owned)
		_, dated := owned.Status.Conditions[`k:{"type":"PodScheduled"}`]["f:lastTransitionTime"]
		return err != nil || dated && owned.Status.StartTime != nil
	})
}
