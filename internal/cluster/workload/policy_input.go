package workload

import (
	"maps"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/restartannotation"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// ForPolicy returns the fields of the workload that policies select by.
func (w *Workload) ForPolicy() policy.Workload {
	return policy.Workload{
		Namespace: w.Key.Namespace, Kind: w.Key.Kind, Labels: w.Labels(), Owners: w.object.GetOwnerReferences(),
		Annotations: w.annotations(), PodAnnotations: w.TemplateAnnotations(),
	}
}

// Owner names the owner of the workload, and prefers its controller. It is empty if there is none.
func (w *Workload) Owner() (name string) {
	for _, owner := range w.object.GetOwnerReferences() {
		if name == "" || ptr.Deref(owner.Controller, false) {
			name = textutil.ObjectName(owner.Kind, owner.Name)
		}
	}
	return name
}

// PolicyInputChanged reports whether an update of a cached workload changes its sources, or a field that policies select by. A restart does
// neither, and nor do scaling and the revision annotation of a Deployment.
func PolicyInputChanged(before, after client.Object) bool {
	old, _ := Of(before)
	now, _ := Of(after)
	sameOwner := func(a, b metav1.OwnerReference) bool { return a.UID == b.UID }
	if old.UID() != now.UID() || !maps.Equal(old.Labels(), now.Labels()) {
		return true
	}
	if !sameAnnotations(before.GetAnnotations(), after.GetAnnotations()) || !sameTemplate(&old.template, &now.template) {
		return true
	}
	return !slices.EqualFunc(before.GetOwnerReferences(), after.GetOwnerReferences(), sameOwner)
}

// sameTemplate compares what policies select by, and the sources.
func sameTemplate(old, now *PodTemplate) bool {
	if !maps.Equal(old.labels, now.labels) || !sameAnnotations(old.annotations, now.annotations) {
		return false
	}
	return reflect.DeepEqual(old.references, now.references) && reflect.DeepEqual(old.classes, now.classes) &&
		slices.Equal(old.declared, now.declared)
}

// sameAnnotations compares annotations, except for those that every restart changes.
func sameAnnotations(before, after map[string]string) bool {
	within := func(some, others map[string]string) bool {
		for name, value := range some {
			other, has := others[name]
			same := has && other == value
			if !same && !slices.Contains(restartAnnotations, name) {
				return false
			}
		}
		return true
	}
	return within(before, after) && within(after, before)
}

var restartAnnotations = []string{v1alpha1.RestartedAtAnnotation, restartannotation.OverwrittenKey, "deployment.kubernetes.io/revision"}
