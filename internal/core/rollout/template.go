package rollout

import (
	"hash/fnv"
	"maps"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// Digest identifies a Pod template. Like the Deployment controller, it ignores the label pod-template-hash.
func Digest(template *corev1.PodTemplateSpec) string {
	plain := *template
	if _, labelled := plain.Labels[appsv1.DefaultDeploymentUniqueLabelKey]; labelled {
		plain.Labels = maps.Clone(plain.Labels)
		delete(plain.Labels, appsv1.DefaultDeploymentUniqueLabelKey)
	}
	hash := fnv.New64a()
	encoded, _ := plain.Marshal() // The same for equal templates, and never an error.
	_, _ = hash.Write(encoded)
	return strconv.FormatUint(hash.Sum64(), 16)
}
