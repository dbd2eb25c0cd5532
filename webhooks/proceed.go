package webhooks

import (
	"context"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// validateProceed checks a new or changed spec.proceed: the writer uses their own name, and overrides only with permission.
func (v *kickRequestValidator) validateProceed(
	ctx context.Context, old *v1alpha1.Proceed, judged *v1alpha1.KickRequest,
) (faults field.ErrorList, err error) {
	word, path := judged.Spec.Proceed, field.NewPath("spec", "proceed")
	if word == nil || ptr.Equal(old, word) {
		return nil, nil
	}
	request, err := admission.RequestFromContext(ctx)
	writer, may := request.UserInfo, true
	if err == nil && word.Override {
		may, err = v.may(ctx, writer, verbOverride, judged)
	}
	if err == nil {
		faults, err = v.validateClusterOverride(ctx, writer, path, word.Override, word.ClusterOverride)
	}
	if err != nil {
		return nil, apierrors.NewInternalError(err)
	}
	if word.RequestedBy != writer.Username {
		faults = append(faults, field.Invalid(path.Child("requestedBy"), word.RequestedBy,
			fmt.Sprintf("must be your own user name: write %q", writer.Username)))
	}
	if !may {
		faults = append(faults, field.Forbidden(path.Child("override"), fmt.Sprintf(
			"user %q has no right to %s kickrequests.%s in this namespace", writer.Username, verbOverride, v1alpha1.GroupVersion.Group)))
	}
	return faults, nil
}
