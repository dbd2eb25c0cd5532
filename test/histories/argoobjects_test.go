package histories

import (
	"context"
	"fmt"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/argo"
)

// argoRollout returns the Argo Rollout with its ReplicaSets. In the model, one watch delivers both.
func (w *workload) argoRollout(meta metav1.ObjectMeta) *workloads.Rollout {
	r := &workloads.Rollout{}
	s := w.argo
	r.ObjectMeta = meta
	r.ReplicaSets = w.replicaSets()
	r.Spec = argo.Spec{Replicas: new(w.spec.replicas), Selector: w.selector(), RestartAt: w.spec.id.stamp}
	r.Spec.Template.PodTemplateSpec = w.template()
	r.Spec.Strategy.Canary = &argo.Strategy{}
	if s.current == nil {
		return r
	}
	r.Status = argo.Status{
		ObservedGeneration: strconv.FormatInt(w.status.observedGeneration, 10), CurrentPodHash: s.current.name, StableRS: s.stable.name,
		RestartedAt: s.restartedAt, Abort: s.phase == aborted,
	}
	if s.phase == pausedAtCanary {
		r.Status.PauseConditions = []struct{}{{}}
	}
	return r
}

// describeReplicaSet sets the fields that only the ReplicaSet of an Argo Rollout needs.
func (w *workload) describeReplicaSet(set *appsv1.ReplicaSet, r *revision) {
	set.Namespace = w.key.namespace()
	set.Labels = map[string]string{argo.HashLabel: r.name}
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

// argoRolloutCache serves the Rollouts from the cache of a manager. No Rollout of the model refers to a Deployment.
type argoRolloutCache struct{ cache store }

func (c argoRolloutCache) Get(_ context.Context, key workloads.Key) (*workloads.Rollout, error) {
	found, _ := c.cache[address{string(v1alpha1.ArgoRollout), key.Name}].(*workloads.Rollout)
	return found, nil
}

func (c argoRolloutCache) List(_ context.Context, in string) (all []*workloads.Rollout, _ error) {
	for _, object := range c.cache.all(string(v1alpha1.ArgoRollout)) {
		if in == "" || in == object.GetNamespace() {
			all = append(all, object.(*workloads.Rollout))
		}
	}
	return all, nil
}

func (argoRolloutCache) Referencing(context.Context, *workloads.Workload) (*workloads.Rollout, error) {
	return nil, nil
}

// slimArgoRollout returns what the cache keeps of a Rollout and its ReplicaSets.
func slimArgoRollout(stored *workloads.Rollout) *workloads.Rollout {
	r := stored.DeepCopyObject().(*workloads.Rollout)
	workloads.SlimArgoRollout(r)
	sets := make([]*workloads.ReplicaSet, len(stored.ReplicaSets))
	for i, set := range stored.ReplicaSets {
		sets[i] = &workloads.ReplicaSet{ReplicaSet: set}
		workloads.SlimReplicaSet(sets[i])
	}
	return r.WithCachedReplicaSets(sets)
}
