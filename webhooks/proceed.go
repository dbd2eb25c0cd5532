package webhooks

import (
	"context"
	"fmt"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	if len(errs) == 0 && proceed.NamesTrial() {
		return w.validateFollowerProceed(ctx, path, proceed)
	}
	return errs
}

// validateFollowerProceed checks that the writer could make the same decision on the canary's request. That request may be gone, so the
// permissions have to cover every request that the canary could have.
func (w *requestWrite) validateFollowerProceed(ctx context.Context, path *field.Path, proceed *v1alpha1.Proceed) field.ErrorList {
	namespace := w.updated.Namespace
	remedy := "in namespace " + namespace + "; ask for a role without resourceNames, or set spec.proceed on the canary's KickRequest"
	if proceed.AllNamespaces {
		namespace = metav1.NamespaceAll
		remedy = "of the cluster, which allNamespaces needs; ask a user with ClusterRoleBindings to kick-restart and kick-override"
	}
	may := func(verb string) bool {
		return w.allowed(ctx, authorizationv1.ResourceAttributes{Resource: "kickrequests", Verb: verb, Namespace: namespace})
	}
	var missing string
	switch {
	case !may("patch") && !may("update"):
		missing = "patch"
	case proceed.Override && !may(verbOverride):
		missing = verbOverride
	default:
		return nil
	}
	return field.ErrorList{field.Forbidden(path, fmt.Sprintf(
		"user %q has no permission to %s all kickrequests.%s %s", w.writer.Username, missing, v1alpha1.GroupVersion.Group, remedy))}
}
