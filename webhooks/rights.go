package webhooks

import (
	"cmp"
	"context"
	"fmt"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// may asks the API server whether the writer has a permission on this request.
func (w *requestWrite) may(ctx context.Context, verb string) bool {
	review := &authorizationv1.LocalSubjectAccessReview{
		ObjectMeta: metav1.ObjectMeta{Namespace: w.updated.Namespace},
		Spec: reviewOf(w.writer, v1alpha1.GroupVersion, authorizationv1.ResourceAttributes{
			Resource: "kickrequests", Verb: verb, Namespace: w.updated.Namespace, Name: w.updated.Name,
		}),
	}
	if err := w.reviews.Create(ctx, review); err != nil {
		name := client.ObjectKeyFromObject(w.updated)
		w.err = cmp.Or(w.err, fmt.Errorf("check whether %s has permission to %s request %s: %w", w.writer.Username, verb, name, err))
	}
	return review.Status.Allowed
}

// clusterOverrideFaults checks the permission to override cluster policies. The review names no namespace, so no RoleBinding counts.
func (w *requestWrite) clusterOverrideFaults(ctx context.Context, parent *field.Path, override, clusterOverride bool) field.ErrorList {
	path := parent.Child("clusterOverride")
	switch {
	case !clusterOverride:
		return nil
	case !override:
		return field.ErrorList{field.Invalid(path, true, "works only together with override: also set override to true")}
	}
	review := &authorizationv1.SubjectAccessReview{
		Spec: reviewOf(w.writer, v1alpha1.GroupVersion, authorizationv1.ResourceAttributes{
			Resource: "clusterkickpolicies", Verb: verbOverride,
		}),
	}
	if err := w.reviews.Create(ctx, review); err != nil {
		w.err = cmp.Or(w.err, fmt.Errorf("check whether %s has permission to override cluster policies: %w", w.writer.Username, err))
	}
	if review.Status.Allowed {
		return nil
	}
	return field.ErrorList{field.Forbidden(path, fmt.Sprintf(
		"user %q has no permission to %s clusterkickpolicies.%s; ask for a ClusterRoleBinding to the role kick-cluster-override (a "+
			"RoleBinding is not enough)",
		w.writer.Username, verbOverride, v1alpha1.GroupVersion.Group))}
}

// reviewOf holds everything that an authorizer may use.
func reviewOf(
	writer authenticationv1.UserInfo, api schema.GroupVersion, right authorizationv1.ResourceAttributes,
) authorizationv1.SubjectAccessReviewSpec {
	extra := make(map[string]authorizationv1.ExtraValue, len(writer.Extra))
	for key, values := range writer.Extra {
		extra[key] = authorizationv1.ExtraValue(values)
	}
	right.Group, right.Version = api.Group, api.Version
	return authorizationv1.SubjectAccessReviewSpec{
		User: writer.Username, UID: writer.UID, Groups: writer.Groups, Extra: extra, ResourceAttributes: &right,
	}
}
