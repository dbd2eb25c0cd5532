package workload

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/intern"
	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/rollout"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/toolannotation"
)

// PodTemplate holds the fields of a Pod template that KICK reads.
type PodTemplate struct {
	labels, annotations map[string]string
	// digest identifies the whole template.
	digest string
	// references are the Secrets and ConfigMaps that the containers consume, and classes the SecretProviderClasses that they mount.
	references, classes []sourceref.Reference
	// declared are the sources that the template's annotation declares.
	declared []sourceref.Source
	// spec is nil in a cache.
	spec *corev1.PodSpec
	// hasReadinessProbe is true if a container has a readiness probe.
	hasReadinessProbe bool
}

func readTemplate(template *corev1.PodTemplateSpec) PodTemplate {
	return PodTemplate{
		labels: template.Labels, annotations: template.Annotations, digest: rollout.TemplateDigest(template),
		references: sourceref.Extract(&template.Spec), classes: csi.Classes(&template.Spec), spec: &template.Spec,
		declared:          sourceref.DeclaredSources(template.Annotations),
		hasReadinessProbe: slices.ContainsFunc(template.Spec.Containers, func(c corev1.Container) bool { return c.ReadinessProbe != nil }),
	}
}

// slim returns the template for a cache, without the spec and without annotations that KICK never reads.
func (t PodTemplate) slim() PodTemplate {
	all := t.annotations
	t.spec = nil
	t.labels = intern.Map(t.labels)
	t.annotations = nil
	for name, value := range all {
		if keepInCache(name, value) {
			if t.annotations == nil {
				t.annotations = map[string]string{}
			}
			t.annotations[intern.String(name)] = value
		}
	}
	t.annotations = intern.Map(t.annotations)
	return t
}

// keepInCache reports whether KICK may need an annotation of a Pod template. A later policy may give Reloader's annotations any name, so
// the value has to show that an annotation can be dropped.
func keepInCache(name, value string) bool {
	knownName := name == v1alpha1.RestartedAtAnnotation || toolannotation.IsReloaderAnnotation(name) ||
		sourceref.ResemblesExtraSources(name)
	return knownName || !toolannotation.IsOpaque(name, value)
}
