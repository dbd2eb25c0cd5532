package simulator

import (
	"fmt"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// rolloutHashLabel marks the ReplicaSets and Pods of Rollouts.
const rolloutHashLabel = "rollouts-pod-template-hash"

// Rollout is an Argo Rollout with its ReplicaSets, which one watch delivers together. The fields have the names of Argo's API.
type Rollout struct {
	Meta        metav1.ObjectMeta
	ReplicaSets []appsv1.ReplicaSet

	Replicas  int32
	Selector  *metav1.LabelSelector
	Template  corev1.PodTemplateSpec
	RestartAt string

	ObservedGeneration, CurrentPodHash, StableRS, RestartedAt string
	// Paused is true if the status has a pause condition.
	Abort, Paused bool
}

func (w *Workload) argoRollout(meta metav1.ObjectMeta) client.Object {
	r := Rollout{
		Meta: meta, ReplicaSets: w.replicaSets(),
		Replicas: w.Spec.Replicas, Selector: w.selector(), Template: w.template(), RestartAt: w.Spec.ID.Stamp,
	}
	if s := w.Argo; s.current != nil {
		r.ObservedGeneration = strconv.FormatInt(w.status.observedGeneration, 10)
		r.CurrentPodHash = s.current.name
		r.StableRS = s.stable.name
		r.RestartedAt = s.restartedAt
		r.Abort = s.Phase == Aborted
		r.Paused = s.Phase == PausedAtCanary
	}
	return w.Cluster.watcher.RolloutObject(r)
}

// describeReplicaSet sets the fields that only the ReplicaSet of an Argo Rollout needs.
func (w *Workload) describeReplicaSet(set *appsv1.ReplicaSet, r *revision) {
	set.Namespace = w.Key.Namespace()
	set.Labels = map[string]string{rolloutHashLabel: r.name}
	set.Spec.Replicas = new(r.replicas)
	set.Status = appsv1.ReplicaSetStatus{Replicas: r.replicas, ReadyReplicas: r.ready, AvailableReplicas: r.ready}
}

// updateReplicaSetStatus writes the status of the ReplicaSets of a Rollout, and returns a summary of everything that the Rollout's watch
// shows.
func (w *Workload) updateReplicaSetStatus() string {
	if !w.IsArgoRollout() {
		return ""
	}
	var summary strings.Builder
	fmt.Fprintf(&summary, "; %s, restarted at %q", w.Argo.Phase, w.Argo.restartedAt)
	live := w.Live()
	for _, r := range w.revisions {
		r.ready = int32(CountReady(podsOf(live, r)))
		if r.replicas > 0 {
			fmt.Fprintf(&summary, ", %s %d/%d", r.name, r.ready, r.replicas)
		}
	}
	return summary.String()
}
