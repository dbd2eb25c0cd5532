package freshness

import (
	"encoding/json"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/core/rollout"
)

// Known extra restart: a change or a manual restart comes just before a Pod is scheduled, within the same second. If one deploy wrote both
// the source and the workload in that second, the extra restart happens only when KICK's leader changes too, or when the Pod template
// changes twice.

// scheduledAt returns when a Pod was scheduled, zero if it has no node. The API server records a binding in the condition PodScheduled.
// A Pod that was created with its node has no binding, so its creation counts.
func scheduledAt(pod *corev1.Pod) time.Time {
	if pod.Spec.NodeName == "" {
		return time.Time{}
	}
	scheduled := rollout.PodCondition(pod, corev1.PodScheduled)
	if scheduled.Status == corev1.ConditionTrue && scheduled.LastTransitionTime.After(pod.CreationTimestamp.Time) && setByServer(pod) {
		return scheduled.LastTransitionTime.Time
	}
	return pod.CreationTimestamp.Time
}

// setByServer reports whether the timestamp of PodScheduled is that of a binding. Without a binding the kubelet adds the condition, by its
// own clock. The kubelet is the field manager that owns startTime.
func setByServer(pod *corev1.Pod) bool {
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
		if err := json.Unmarshal(entry.FieldsV1.GetRawBytes(), &owned); err != nil {
			return true
		}
		_, ownsTimestamp := owned.Status.Conditions[`k:{"type":"PodScheduled"}`]["f:lastTransitionTime"]
		return ownsTimestamp && owned.Status.StartTime != nil
	})
}
