package rollout

import (
	"hash/fnv"
	"maps"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// TemplateDigest identifies a Pod template. Like the Deployment controller, it ignores the label pod-template-hash.
func TemplateDigest(template *corev1.PodTemplateSpec) string {
	withoutHash := *template
	if _, hasHash := withoutHash.Labels[appsv1.DefaultDeploymentUniqueLabelKey]; hasHash {
		withoutHash.Labels = maps.Clone(withoutHash.Labels)
		delete(withoutHash.Labels, appsv1.DefaultDeploymentUniqueLabelKey)
	}
	hash := fnv.New64a()
	encoded, _ := withoutHash.Marshal() // The same for equal templates, and never an error.
	_, _ = hash.Write(encoded)
	return strconv.FormatUint(hash.Sum64(), 16)
}
