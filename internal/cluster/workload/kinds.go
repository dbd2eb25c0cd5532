package workload

import (
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// kind holds what differs between the kinds.
type kind struct {
	// short is the abbreviation that kubectl accepts.
	short    string
	is       func(client.Object) bool
	object   func() client.Object
	template func(client.Object) *corev1.PodTemplateSpec
	selector func(client.Object) *metav1.LabelSelector
	state    func(client.Object) rollout.State
	// list is nil for a kind that the cache of the manager does not hold. Such a kind has no reduce either.
	list func() client.ObjectList
	// reduce drops the fields that state and revision do not read.
	reduce func(client.Object)
	// replicaSets is true if Pods belong to ReplicaSets, which are then also the revisions.
	replicaSets bool
	// revision finds the current revision among ControllerRevisions, where there are no ReplicaSets.
	revision func(client.Object, []appsv1.ControllerRevision) (rollout.Revision, bool)
	// observed is the generation that the controller of the workload has seen.
	observed func(client.Object) int64
	// newestRevision is true if the workload does not name its current revision, so that the newest one counts.
	newestRevision bool
}

var kinds = map[v1alpha1.WorkloadKind]*kind{
	v1alpha1.ArgoRollout: argoRollout,
	v1alpha1.Deployment: {
		short:       "deploy",
		is:          is[*appsv1.Deployment],
		object:      func() client.Object { return &appsv1.Deployment{} },
		list:        func() client.ObjectList { return &appsv1.DeploymentList{} },
		template:    func(o client.Object) *corev1.PodTemplateSpec { return &o.(*appsv1.Deployment).Spec.Template },
		selector:    func(o client.Object) *metav1.LabelSelector { return o.(*appsv1.Deployment).Spec.Selector },
		state:       func(o client.Object) rollout.State { return rollout.OfDeployment(o.(*appsv1.Deployment)) },
		reduce:      func(o client.Object) { rollout.ReduceDeployment(o.(*appsv1.Deployment)) },
		observed:    func(o client.Object) int64 { return o.(*appsv1.Deployment).Status.ObservedGeneration },
		replicaSets: true,
	},
	v1alpha1.StatefulSet: {
		short:    "sts",
		is:       is[*appsv1.StatefulSet],
		object:   func() client.Object { return &appsv1.StatefulSet{} },
		list:     func() client.ObjectList { return &appsv1.StatefulSetList{} },
		template: func(o client.Object) *corev1.PodTemplateSpec { return &o.(*appsv1.StatefulSet).Spec.Template },
		selector: func(o client.Object) *metav1.LabelSelector { return o.(*appsv1.StatefulSet).Spec.Selector },
		state:    func(o client.Object) rollout.State { return rollout.OfStatefulSet(o.(*appsv1.StatefulSet)) },
		reduce:   func(o client.Object) { rollout.ReduceStatefulSet(o.(*appsv1.StatefulSet)) },
		revision: func(o client.Object, revisions []appsv1.ControllerRevision) (rollout.Revision, bool) {
			return rollout.StatefulSetRevision(o.(*appsv1.StatefulSet), revisions)
		},
		observed: func(o client.Object) int64 { return o.(*appsv1.StatefulSet).Status.ObservedGeneration },
	},
	v1alpha1.DaemonSet: {
		short:    "ds",
		is:       is[*appsv1.DaemonSet],
		object:   func() client.Object { return &appsv1.DaemonSet{} },
		list:     func() client.ObjectList { return &appsv1.DaemonSetList{} },
		template: func(o client.Object) *corev1.PodTemplateSpec { return &o.(*appsv1.DaemonSet).Spec.Template },
		selector: func(o client.Object) *metav1.LabelSelector { return o.(*appsv1.DaemonSet).Spec.Selector },
		state:    func(o client.Object) rollout.State { return rollout.OfDaemonSet(o.(*appsv1.DaemonSet)) },
		reduce:   func(o client.Object) { rollout.ReduceDaemonSet(o.(*appsv1.DaemonSet)) },
		// See rollout.DaemonSetRevision.
		newestRevision: true,
		revision: func(o client.Object, revisions []appsv1.ControllerRevision) (rollout.Revision, bool) {
			return rollout.DaemonSetRevision(o.(*appsv1.DaemonSet), revisions)
		},
		observed: func(o client.Object) int64 { return o.(*appsv1.DaemonSet).Status.ObservedGeneration },
	},
}

func is[T client.Object](object client.Object) bool {
	_, ok := object.(T)
	return ok
}

// Kinds lists the kinds of workloads in alphabetical order.
func Kinds() []v1alpha1.WorkloadKind { return slices.Sorted(maps.Keys(kinds)) }

// KindNamed finds a kind by a name that kubectl accepts: singular, plural or short, in any letter case.
func KindNamed(word string) (v1alpha1.WorkloadKind, bool) {
	for name, kind := range kinds {
		singular := strings.ToLower(string(name))
		if slices.Contains([]string{singular, singular + "s", kind.short}, strings.ToLower(word)) {
			return name, true
		}
	}
	return "", false
}

// builtIn lists the kinds that every cluster serves.
var builtIn = []v1alpha1.WorkloadKind{v1alpha1.DaemonSet, v1alpha1.Deployment, v1alpha1.StatefulSet}

// Objects returns an empty object of each built-in kind, for watches and caches.
func Objects() []client.Object {
	var objects []client.Object
	for _, name := range builtIn {
		objects = append(objects, kinds[name].object())
	}
	return objects
}

// Known reports whether KICK restarts workloads of a kind.
func Known(name v1alpha1.WorkloadKind) bool { return kinds[name] != nil }

// NewObject returns an empty object of a kind, false if the kind is no workload.
func NewObject(name v1alpha1.WorkloadKind) (client.Object, bool) {
	kind, known := kinds[name]
	if !known {
		return nil, false
	}
	return kind.object(), true
}
