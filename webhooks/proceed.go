package webhooks

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// validateProceed checks a new or changed spec.proceed: the writer uses their own name, and overrides only with permission.
func (w *requestWrite) validateProceed(ctx context.Context) field.ErrorList {
	proceed := w.updated.Spec.Proceed
	path := field.NewPath("spec", "proceed")
	if proceed == nil || equality.Semantic.DeepEqual(w.old.Spec.Proceed, proceed) {
		return nil
	}
	errs := w.validateClusterOverride(ctx, path, proceed.Override, proceed.ClusterOverride)
	if proceed.RequestedBy != w.writer.Username {
		errs = append(errs, field.Invalid(path.Child("requestedBy"), proceed.RequestedBy,
			fmt.Sprintf("must be your own user name: write %q", w.writer.Username)))
	}
	if proceed.Override && !w.allowedOnRequest(ctx, verbOverride) {
		errs = append(errs, field.Forbidden(path.Child("override"), fmt.Sprintf(
			"user %q has no permission to %s kickrequests.%s in namespace %s; ask for the role kick-override",
			w.writer.Username, verbOverride, v1alpha1.GroupVersion.Group, w.updated.Namespace)))
	}
	return errs
}
