package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Rollout makes an Argo Rollout an object for clients, which may read and patch it.
type Rollout struct {
	metav1.TypeMeta `json:",inline"`
	argo.Rollout    `json:",inline"`
}

// RolloutList is a list of Rollouts.
type RolloutList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []Rollout `json:"items"`
}

// DeepCopyObject implements runtime.Object.
func (r *Rollout) DeepCopyObject() runtime.Object {
	return &Rollout{TypeMeta: r.TypeMeta, Rollout: *r.Clone()}
}

// DeepCopyObject implements runtime.Object.
func (l *RolloutList) DeepCopyObject() runtime.Object {
	copied := &RolloutList{TypeMeta: l.TypeMeta, ListMeta: *l.DeepCopy(), Items: slices.Clone(l.Items)}
	for i := range copied.Items {
		copied.Items[i].Rollout = *copied.Items[i].Clone()
	}
	return copied
}

// AddToScheme registers the kinds of workloads that are no part of Kubernetes.
func AddToScheme(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(v1alpha1.ArgoRollout.GroupVersion(), &Rollout{}, &RolloutList{})
	metav1.AddToGroupVersion(scheme, v1alpha1.ArgoRollout.GroupVersion())
	return nil
}

var argoRollout = &kind{
	short:       "ro",
	is:          is[*Rollout],
	object:      func() client.Object { return &Rollout{} },
	template:    func(o client.Object) *corev1.PodTemplateSpec { return o.(*Rollout).Template() },
	selector:    func(o client.Object) *metav1.LabelSelector { return o.(*Rollout).Selector() },
	state:       func(o client.Object) rollout.State { return o.(*Rollout).State() },
	observed:    func(o client.Object) int64 { return o.(*Rollout).Observed() },
	replicaSets: true,
}

// With returns the Rollout with those of the ReplicaSets that it controls. It shares memory with both.
func (r *Rollout) With(sets []appsv1.ReplicaSet) *Rollout {
	joined := *r
	joined.ReplicaSets = nil
	for i := range sets {
		if metav1.IsControlledBy(&sets[i], r) {
			joined.ReplicaSets = append(joined.ReplicaSets, sets[i])
		}
	}
	return &joined
}

// SlimRollout drops the fields that no decision reads, as Slim does.
func SlimRollout(r *Rollout) {
	slimMetadata(r)
	slimTemplate(&r.Spec.Template.PodTemplateSpec)
}

// SlimReplicaSet drops the fields of a Rollout's ReplicaSet that no decision reads.
func SlimReplicaSet(set *appsv1.ReplicaSet) {
	set.ObjectMeta = metav1.ObjectMeta{
		Namespace: set.Namespace, Name: set.Name, UID: set.UID, OwnerReferences: set.OwnerReferences,
		Labels: map[string]string{argo.HashLabel: set.Labels[argo.HashLabel]},
	}
	set.Status = appsv1.ReplicaSetStatus{
		Replicas: set.Status.Replicas, ReadyReplicas: set.Status.ReadyReplicas, AvailableReplicas: set.Status.AvailableReplicas,
	}
	slimTemplate(&set.Spec.Template)
}

// stampRollout writes spec.restartAt and nothing else. An annotation under spec.template would start a release, and beside a
// workloadRef it can make the Rollout lose all its Pods.
func (c *Client) stampRollout(ctx context.Context, judged *Workload, value string) error {
	current := judged
	for range stampTries {
		patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"resourceVersion":%q},"spec":{"restartAt":%q}}`,
			judged.UID(), current.Version(), value)
		err := c.patch(ctx, judged, client.RawPatch(types.MergePatchType, patch), value)
		if !apierrors.IsConflict(err) {
			return err
		}
		if current, err = c.Read(ctx, judged.Key); err != nil {
			return err
		}
		if !sameForDecision(judged, current) {
			return ErrMoved
		}
	}
	return ErrMoved
}

// TakeBack removes the stamp from exactly this version of an Argo Rollout. That stops its restart, and rolls nothing.
func (c *Client) TakeBack(ctx context.Context, judged *Workload) error {
	patch := fmt.Appendf(nil, `{"metadata":{"uid":%q,"resourceVersion":%q},"spec":{"restartAt":null}}`, judged.UID(), judged.Version())
	return c.patch(ctx, judged, client.RawPatch(types.MergePatchType, patch), "")
}

// Evicted is what the Pods of an Argo Rollout show.
type Evicted struct {
	State    rollout.State
	Revision *rollout.Revision
	Eviction argo.Eviction
}

// Evicted judges an Argo Rollout by the Pods that were last listed. It takes the ReplicaSets of the same inspection, because those of a
// cache may be behind.
func (i *Inspection) Evicted(ctx context.Context, now time.Time) (Evicted, error) {
	if err := i.listReplicaSets(ctx); err != nil {
		return Evicted{}, err
	}
	present := &i.workload.object.(*Rollout).With(i.replicaSets).Rollout
	state := present.StateWith(i.Listed, now)
	return Evicted{State: state, Revision: present.Revision(state), Eviction: argo.Eviction{Rollout: present, Pods: i.Listed}}, nil
}
