package rollout

import (
	"fmt"
	"hash/fnv"
	"maps"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// digested begins the digest of a Pod template.
const digested = "template/"

// Digest identifies a Pod template. Like the Deployment controller, it ignores the label pod-template-hash. A slimmed template keeps
// its digest in its otherwise unused resourceVersion.
func Digest(template *corev1.PodTemplateSpec) string {
	if strings.HasPrefix(template.ResourceVersion, digested) {
		return template.ResourceVersion
	}
	plain := *template
	if _, labelled := plain.Labels[appsv1.DefaultDeploymentUniqueLabelKey]; labelled {
		plain.Labels = maps.Clone(plain.Labels)
		delete(plain.Labels, appsv1.DefaultDeploymentUniqueLabelKey)
	}
	hash := fnv.New64a()
	encoded, _ := plain.Marshal() // The same for equal templates, and never an error.
	_, _ = hash.Write(encoded)
	return fmt.Sprintf("%s%x", digested, hash.Sum64())
}
