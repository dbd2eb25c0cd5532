package webhooks

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// proceedFaults checks a new or changed spec.proceed: the writer uses their own name, and overrides only with permission.
func (w *requestWrite) proceedFaults(ctx context.Context) field.ErrorList {
	word, path := w.updated.Spec.Proceed, field.NewPath("spec", "proceed")
	if word == nil || ptr.Equal(w.old.Spec.Proceed, word) {
		return nil
	}
	faults := w.clusterOverrideFaults(ctx, path, word.Override, word.ClusterOverride)
	if word.RequestedBy != w.writer.Username {
		faults = append(faults, field.Invalid(path.Child("requestedBy"), word.RequestedBy,
			fmt.Sprintf("must be your own user name: write %q", w.writer.Username)))
	}
	if word.Override && !w.may(ctx, verbOverride) {
		faults = append(faults, field.Forbidden(path.Child("override"), fmt.Sprintf(
			"user %q has no permission to %s kickrequests.%s in namespace %s; ask for the role kick-override",
			w.writer.Username, verbOverride, v1alpha1.GroupVersion.Group, w.updated.Namespace)))
	}
	return faults
}
