package workload

import (
	"context"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/argo"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Rollout is an Argo Rollout as a client.Object, which clients may read and patch. The scheme derives the kind from the name of this type.
type Rollout struct {
	metav1.TypeMeta `json:",inline"`
	argo.Rollout    `json:",inline"`
	// In a cache, Template replaces the Pod template of the Rollout, and ReplicaSetTemplates those of its ReplicaSets, by name.
	Template            *PodTemplate            `json:"-"`
	ReplicaSetTemplates map[string]*PodTemplate `json:"-"`
}

// ReplicaSet is a ReplicaSet of a Rollout in a cache. Template replaces its Pod template.
type ReplicaSet struct {
	appsv1.ReplicaSet `json:",inline"`
	Template          *PodTemplate `json:"-"`
}

// RolloutList is a list of Rollouts.
type RolloutList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata"`

	Items []Rollout `json:"items"`
}

// DeepCopyObject implements runtime.Object.
func (r *Rollout) DeepCopyObject() runtime.Object {
	return &Rollout{TypeMeta: r.TypeMeta, Rollout: *r.Clone(), Template: r.Template, ReplicaSetTemplates: r.ReplicaSetTemplates}
}

// DeepCopyObject implements runtime.Object.
func (l *RolloutList) DeepCopyObject() runtime.Object {
	copied := &RolloutList{TypeMeta: l.TypeMeta, ListMeta: *l.DeepCopy(), Items: slices.Clone(l.Items)}
	for i := range copied.Items {
		copied.Items[i].Rollout = *copied.Items[i].Clone()
	}
	return copied
}

// AddToScheme registers the workload kinds that are not built into Kubernetes.
func AddToScheme(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(v1alpha1.ArgoRollout.GroupVersion(), &Rollout{}, &RolloutList{})
	metav1.AddToGroupVersion(scheme, v1alpha1.ArgoRollout.GroupVersion())
	return nil
}

// podTemplate returns the newest Pod template, with the sources of all active ReplicaSets, because any of them may replace an evicted Pod.
func (r *Rollout) podTemplate() PodTemplate {
	read := func(cached *PodTemplate, template *corev1.PodTemplateSpec) PodTemplate {
		if cached != nil {
			return *cached
		}
		return readTemplate(template)
	}
	newest := read(r.Template, &r.Spec.Template.PodTemplateSpec)
	if set := r.ReferencedReplicaSet(); set != nil {
		newest = read(r.ReplicaSetTemplates[set.Name], &set.Spec.Template)
	}
	var references, classes []sourceref.Reference
	var declared []sourceref.Source
	running := r.ActiveReplicaSets()
	for _, set := range running {
		template := read(r.ReplicaSetTemplates[set.Name], &set.Spec.Template)
		references = append(references, template.references...)
		classes = append(classes, template.classes...)
		declared = append(declared, template.declared...)
	}
	if len(running) > 0 {
		newest.references = sourceref.Merge(references)
		newest.classes = sourceref.Merge(classes)
		newest.declared = declared
	}
	return newest
}

// WithReplicaSets returns a shallow copy of the Rollout with the ReplicaSets that it controls. The copy shares memory with the arguments.
func (r *Rollout) WithReplicaSets(sets []appsv1.ReplicaSet) *Rollout {
	joined := *r
	joined.ReplicaSets = nil
	for i := range sets {
		if metav1.IsControlledBy(&sets[i], r) {
			joined.ReplicaSets = append(joined.ReplicaSets, sets[i])
		}
	}
	return &joined
}

// WithCachedReplicaSets is WithReplicaSets for a Rollout and ReplicaSets from a cache.
func (r *Rollout) WithCachedReplicaSets(cached []*ReplicaSet) *Rollout {
	sets := make([]appsv1.ReplicaSet, len(cached))
	templates := map[string]*PodTemplate{}
	for i, set := range cached {
		sets[i] = set.ReplicaSet
		templates[set.Name] = set.Template
	}
	joined := r.WithReplicaSets(sets)
	joined.ReplicaSetTemplates = templates
	return joined
}

// SlimArgoRollout prepares a Rollout for a cache.
func SlimArgoRollout(r *Rollout) {
	r.ObjectMeta = slimMetadata(r)
	r.Template = new(readTemplate(&r.Spec.Template.PodTemplateSpec).slim())
	r.Spec.Template = argo.Template{}
}

// SlimReplicaSet prepares the ReplicaSet of a Rollout for a cache.
func SlimReplicaSet(set *ReplicaSet) {
	set.ObjectMeta = metav1.ObjectMeta{
		Namespace: set.Namespace, Name: set.Name, UID: set.UID, OwnerReferences: set.OwnerReferences,
		Labels: map[string]string{argo.HashLabel: set.Labels[argo.HashLabel]},
	}
	set.Status.Conditions = nil
	set.Template = new(readTemplate(&set.Spec.Template).slim())
	set.Spec.Template = corev1.PodTemplateSpec{}
}

// EvictionProgress is the state of an Argo Rollout according to its Pods.
type EvictionProgress struct {
	State    rollout.State
	Revision *rollout.Revision
	Eviction argo.Eviction
}

// EvictionProgress derives the state of an Argo Rollout from the last list of Pods. It uses the ReplicaSets of the same inspection, because
// cached ReplicaSets may be outdated.
func (i *Inspection) EvictionProgress(ctx context.Context, now time.Time) (EvictionProgress, error) {
	if err := i.listReplicaSets(ctx); err != nil {
		return EvictionProgress{}, err
	}
	current := &i.workload.object.(*Rollout).WithReplicaSets(i.replicaSets).Rollout
	state := current.StateFromPods(i.Pods.OfRollout, now)
	eviction := argo.Eviction{Rollout: current, Pods: i.Pods.OfRollout}
	return EvictionProgress{State: state, Revision: current.Revision(state), Eviction: eviction}, nil
}
