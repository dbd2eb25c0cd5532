package migrate

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	operators "k8s.io/apimachinery/pkg/selection"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Consumed are the sources that a Pod template refers to, and the SecretProviderClasses of its volumes.
func Consumed(spec *corev1.PodSpec) []sourceref.Source {
	var consumed []sourceref.Source
	for _, reference := range sourceref.Extract(spec) {
		consumed = append(consumed, reference.Source)
	}
	for i := range spec.Volumes {
		if driver := spec.Volumes[i].CSI; driver != nil && driver.VolumeAttributes["secretProviderClass"] != "" {
			class := sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: driver.VolumeAttributes["secretProviderClass"]}
			consumed = append(consumed, class)
		}
	}
	return consumed
}

// operatorsOf maps parsed operators to the operators of a LabelSelector.
var operatorsOf = map[operators.Operator]metav1.LabelSelectorOperator{
	operators.Equals: metav1.LabelSelectorOpIn, operators.DoubleEquals: metav1.LabelSelectorOpIn, operators.In: metav1.LabelSelectorOpIn,
	operators.NotEquals: metav1.LabelSelectorOpNotIn, operators.NotIn: metav1.LabelSelectorOpNotIn,
	operators.Exists: metav1.LabelSelectorOpExists, operators.DoesNotExist: metav1.LabelSelectorOpDoesNotExist,
}

// labelSelector converts a parsed selector, returning nil if it selects everything. It returns false for an operator that a
// LabelSelector lacks.
func labelSelector(selector labels.Selector) (*metav1.LabelSelector, bool) {
	if selector == nil || selector.Empty() {
		return nil, true
	}
	written := &metav1.LabelSelector{}
	requirements, _ := selector.Requirements()
	for _, r := range requirements {
		operator, known := operatorsOf[r.Operator()]
		if !known {
			return nil, false
		}
		written.MatchExpressions = append(written.MatchExpressions, metav1.LabelSelectorRequirement{
			Key: r.Key(), Operator: operator, Values: r.Values().List(),
		})
	}
	return written, true
}
