package histories

import (
	"fmt"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// rolloutHashLabel marks the ReplicaSets and Pods of Rollouts.
const rolloutHashLabel = "rollouts-pod-template-hash"

// rollout is an Argo Rollout with its ReplicaSets, which one watch delivers together. The fields have the names of Argo's API.
type rollout struct {
	meta        metav1.ObjectMeta
	replicaSets []appsv1.ReplicaSet

	replicas  int32
	selector  *metav1.LabelSelector
	template  corev1.PodTemplateSpec
	restartAt string

	observedGeneration, currentPodHash, stableRS, restartedAt string
	// paused is true if the status has a pause condition.
	abort, paused bool
}

func (w *workload) argoRollout(meta metav1.ObjectMeta) client.Object {
	r := rollout{
		meta: meta, replicaSets: w.replicaSets(),
		replicas: w.spec.replicas, selector: w.selector(), template: w.template(), restartAt: w.spec.id.stamp,
	}
	if s := w.argo; s.current != nil {
		r.observedGeneration = strconv.FormatInt(w.status.observedGeneration, 10)
		r.currentPodHash = s.current.name
		r.stableRS = s.stable.name
		r.restartedAt = s.restartedAt
		r.abort = s.phase == aborted
		r.paused = s.phase == pausedAtCanary
	}
	return w.c.watcher.RolloutObject(r)
}

// describeReplicaSet sets the fields that only the ReplicaSet of an Argo Rollout needs.
func (w *workload) describeReplicaSet(set *appsv1.ReplicaSet, r *revision) {
	set.Namespace = w.key.namespace()
	set.Labels = map[string]string{rolloutHashLabel: r.name}
	set.Spec.Replicas = new(r.replicas)
	set.Status = appsv1.ReplicaSetStatus{Replicas: r.replicas, ReadyReplicas: r.ready, AvailableReplicas: r.ready}
}

// updateReplicaSetStatus writes the status of the ReplicaSets of a Rollout, and returns a summary of everything that the Rollout's watch
// shows.
func (w *workload) updateReplicaSetStatus() string {
	if !w.isArgoRollout() {
		return ""
	}
	summary := fmt.Sprintf("; %s, restarted at %q", w.argo.phase, w.argo.restartedAt)
	live := w.live()
	for _, r := range w.revisions {
		r.ready = int32(countReady(podsOf(live, r)))
		if r.replicas > 0 {
			summary += fmt.Sprintf(", %s %d/%d", r.name, r.ready, r.replicas)
		}
	}
	return summary
}
