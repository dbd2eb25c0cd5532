package policy

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

func parseSelector(labelSelector *metav1.LabelSelector, path *field.Path) (labels.Selector, field.ErrorList) {
	errs := metav1validation.ValidateLabelSelector(labelSelector, metav1validation.LabelSelectorValidationOptions{}, path)
	if len(errs) > 0 {
		return nil, errs
	}
	selector, err := metav1.LabelSelectorAsSelector(labelSelector)
	if err != nil {
		return nil, field.ErrorList{field.InternalError(path, err)}
	}
	return selector, nil
}
