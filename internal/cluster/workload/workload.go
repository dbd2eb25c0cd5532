// Package workload is the one seam over the kinds of workloads: it reads them, their revisions and their Pods, and writes the
// stamp. It decides nothing.
package workload

import (
	"strings"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/canary"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/selection"
)

// Key names a workload.
type Key struct {
	Namespace string
	Kind      v1alpha1.WorkloadKind
	Name      string
}

// String is "namespace/Kind/name".
func (k Key) String() string { return k.Namespace + "/" + string(k.Kind) + "/" + k.Name }

// ID names the workload within its namespace.
func (k Key) ID() canary.ID { return canary.ID{Kind: k.Kind, Name: k.Name} }

// objectKey names the workload among those of its kind.
func (k Key) objectKey() types.NamespacedName {
	return types.NamespacedName{Namespace: k.Namespace, Name: k.Name}
}

// Workload is one Deployment, StatefulSet, DaemonSet or Argo Rollout. It is read-only: it may share memory with a cache.
type Workload struct {
	Key    Key
	object client.Object
	kind   *kind
	// cached is true for a workload from the cache. Such a workload is slimmed and may be outdated.
	cached bool
}

// Of wraps an object. It reports false for an object of another kind.
func Of(object client.Object) (*Workload, bool) {
	for name, kind := range kinds {
		if kind.is(object) {
			key := Key{Namespace: object.GetNamespace(), Kind: name, Name: object.GetName()}
			return &Workload{Key: key, object: object, kind: kind}, true
		}
	}
	return nil, false
}

// Object is the wrapped object.
func (w *Workload) Object() client.Object { return w.object }

// UID of the workload.
func (w *Workload) UID() types.UID { return w.object.GetUID() }

// Generation of the workload's spec.
func (w *Workload) Generation() int64 { return w.object.GetGeneration() }

// Version is the resourceVersion of the workload.
func (w *Workload) Version() string { return w.object.GetResourceVersion() }

// Labels of the workload itself.
func (w *Workload) Labels() labels.Set { return w.object.GetLabels() }

// Candidate is the workload as a selector sees it.
func (w *Workload) Candidate() selection.Candidate {
	return selection.Candidate{Name: string(w.Key.Kind) + " " + w.Key.Name, Labels: w.Labels(), PodLabels: w.PodLabels()}
}

// Canary reports whether the workload has the label of a canary.
func (w *Workload) Canary() bool { return w.Labels()[v1alpha1.CanaryLabel] == "true" }

// PodLabels are the labels of the Pod template.
func (w *Workload) PodLabels() labels.Set { return w.template().Labels }

// PodSpec returns the spec of the Pod template.
func (w *Workload) PodSpec() *corev1.PodSpec { return &w.template().Spec }

// PodSpecs returns the spec of each template from which a restart would create Pods.
func (w *Workload) PodSpecs() []*corev1.PodSpec {
	if found, is := w.object.(*Rollout); is {
		return found.PodSpecs()
	}
	return []*corev1.PodSpec{w.PodSpec()}
}

// Writes lists the last write of each field manager other than KICK. It is empty for a cached workload.
func (w *Workload) Writes() []rollout.Write {
	var writes []rollout.Write
	for _, entry := range w.object.GetManagedFields() {
		if entry.Manager == v1alpha1.FieldManager || entry.Subresource != "" || entry.Time == nil {
			continue
		}
		writes = append(writes, rollout.Write{
			Manager: entry.Manager, At: entry.Time.Time,
			Template: entry.FieldsV1 != nil && strings.Contains(entry.FieldsV1.GetRawString(), `"f:template"`),
		})
	}
	return writes
}

// Stamp is the restartedAt annotation on the Pod template or the restartAt of a Rollout, empty if there is none.
func (w *Workload) Stamp() string {
	if found, is := w.object.(*Rollout); is {
		return found.Stamp()
	}
	return w.template().Annotations[v1alpha1.RestartedAtAnnotation]
}

// TemplateAnnotations are the annotations of the Pod template. A workload from the cache has only the stamp.
func (w *Workload) TemplateAnnotations() map[string]string { return w.template().Annotations }

// Rollout is the state of the present rollout.
func (w *Workload) Rollout() rollout.State { return w.kind.state(w.object) }

// Unseen reports whether the controller of the workload has yet to see its present spec.
func (w *Workload) Unseen() bool { return w.kind.observed(w.object) < w.Generation() }

// Template identifies the current Pod template of this workload.
func (w *Workload) Template() string { return string(w.UID()) + "/" + rollout.Digest(w.template()) }

// TargetRef is the reference that a KickRequest holds to the workload.
func (w *Workload) TargetRef() v1alpha1.TargetRef {
	return v1alpha1.TargetRef{APIVersion: w.Key.Kind.GroupVersion().String(), Kind: w.Key.Kind, Name: w.Key.Name, UID: w.UID()}
}

// OwnerReference makes the garbage collector delete an object with the workload.
func (w *Workload) OwnerReference() metav1.OwnerReference {
	return metav1.OwnerReference{APIVersion: w.Key.Kind.GroupVersion().String(), Kind: string(w.Key.Kind), Name: w.Key.Name, UID: w.UID()}
}

func (w *Workload) template() *corev1.PodTemplateSpec { return w.kind.template(w.object) }
