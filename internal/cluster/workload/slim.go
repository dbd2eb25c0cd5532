package workload

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/intern"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/foreign"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Slim is a cache transform that drops the fields no decision reads, which is most of a workload. Of the Pod template it keeps the
// references to sources, the names of their containers, the labels, the stamp and a digest of the whole. Workloads share equal values.
func Slim(object any) (any, error) {
	cached, ok := object.(client.Object)
	if !ok {
		return object, nil
	}
	workload, ok := Of(cached)
	if !ok {
		return object, nil
	}
	held, moved := workload.stampHeld(), workload.LastMove()
	slimMetadata(cached)
	if held {
		cached.SetManagedFields(heldByAnother)
	}
	workload.kind.reduce(cached)
	if selector := workload.kind.selector(cached); selector != nil {
		selector.MatchLabels = intern.Map(selector.MatchLabels)
	}
	slimTemplate(workload.template())
	workload.template().CreationTimestamp.Time = moved
	return object, nil
}

// LastMove is the API server's date of the last write of the status, zero if unknown. A slimmed workload keeps it in the otherwise unused
// creation date of its template.
func (w *Workload) LastMove() (last time.Time) {
	for _, entry := range w.object.GetManagedFields() {
		if entry.Subresource == "status" && entry.Time != nil {
			last = instant.Latest(last, entry.Time.Time)
		}
	}
	return cmp.Or(last, w.template().CreationTimestamp.Time)
}

func slimTemplate(template *corev1.PodTemplateSpec) {
	slim := corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{ResourceVersion: rollout.Digest(template)}}
	slim.Labels = intern.Map(template.Labels)
	slim.Annotations = slimAnnotations(template.Annotations)
	slim.Spec.Volumes = slimVolumes(template.Spec.Volumes)
	slim.Spec.InitContainers = slimContainers(template.Spec.InitContainers, slim.Spec.Volumes)
	slim.Spec.Containers = slimContainers(template.Spec.Containers, slim.Spec.Volumes)
	*template = slim
}

func slimMetadata(object client.Object) {
	object.SetNamespace(intern.String(object.GetNamespace()))
	object.SetManagedFields(nil)
	object.SetFinalizers(nil)
	object.SetLabels(intern.Map(object.GetLabels()))
	annotations := object.GetAnnotations()
	if annotations[corev1.LastAppliedConfigAnnotation] != "" { // A shared map lacks this key, so it is never modified here.
		delete(annotations, corev1.LastAppliedConfigAnnotation)
	}
	object.SetAnnotations(intern.Map(annotations))
}

// slimAnnotations keeps the stamp of a Pod template, and the annotations that name sources or are meant to.
func slimAnnotations(annotations map[string]string) (slim map[string]string) {
	for name, value := range annotations {
		if name == v1alpha1.RestartedAtAnnotation && value != "" || foreign.Instructs(name) || deps.MeantAsDeclaration(name) {
			if slim == nil {
				slim = map[string]string{}
			}
			slim[intern.String(name)] = value
		}
	}
	return slim
}

// slimContainers drops the containers that read no source, such as most sidecars. Even an empty container takes much memory.
func slimContainers(containers []corev1.Container, volumes []corev1.Volume) []corev1.Container {
	var readers []corev1.Container
	for i := range containers {
		slim := corev1.Container{
			Name: intern.String(containers[i].Name), EnvFrom: containers[i].EnvFrom,
			Env: slimVariables(containers[i].Env), VolumeMounts: slimMounts(containers[i].VolumeMounts, volumes),
		}
		if len(slim.EnvFrom)+len(slim.Env)+len(slim.VolumeMounts) > 0 {
			readers = append(readers, slim)
		}
	}
	return exact(readers)
}

func slimVariables(variables []corev1.EnvVar) []corev1.EnvVar {
	var slim []corev1.EnvVar
	for i := range variables {
		from := variables[i].ValueFrom
		if from != nil && (from.SecretKeyRef != nil || from.ConfigMapKeyRef != nil) {
			slim = append(slim, corev1.EnvVar{ValueFrom: from})
		}
	}
	return exact(slim)
}

func slimMounts(mounts []corev1.VolumeMount, volumes []corev1.Volume) []corev1.VolumeMount {
	var slim []corev1.VolumeMount
	for i := range mounts {
		for j := range volumes {
			if volumes[j].Name == mounts[i].Name {
				slim = append(slim, corev1.VolumeMount{Name: volumes[j].Name, SubPath: mounts[i].SubPath})
				break
			}
		}
	}
	return exact(slim)
}

func slimVolumes(volumes []corev1.Volume) []corev1.Volume {
	var slim []corev1.Volume
	for i := range volumes {
		if volumes[i].Secret != nil || volumes[i].ConfigMap != nil || volumes[i].Projected != nil || volumes[i].CSI != nil {
			slim = append(slim, volumes[i])
		}
	}
	return exact(slim)
}

// exact returns a list without spare capacity.
func exact[T any](list []T) []T {
	if len(list) == cap(list) {
		return list
	}
	return append(make([]T, 0, len(list)), list...)
}
