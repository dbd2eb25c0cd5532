package webhooks

import (
	"context"
	"fmt"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// may asks the API server whether the writer has a right to this request.
func (v *kickRequestValidator) may(
	ctx context.Context, writer authenticationv1.UserInfo, verb string, judged *v1alpha1.KickRequest,
) (bool, error) {
	review := &authorizationv1.LocalSubjectAccessReview{
		ObjectMeta: metav1.ObjectMeta{Namespace: judged.Namespace},
		Spec: reviewOf(writer, authorizationv1.ResourceAttributes{
			Resource: "kickrequests", Verb: verb, Namespace: judged.Namespace, Name: judged.Name,
		}),
	}
	if err := v.reviews.Create(ctx, review); err != nil {
		return false, fmt.Errorf("ask whether %s may %s request %s: %w", writer.Username, verb, client.ObjectKeyFromObject(judged), err)
	}
	return review.Status.Allowed, nil
}

// validateClusterOverride checks the right to override cluster policies. The review names no namespace, so no RoleBinding counts.
func (v *kickRequestValidator) validateClusterOverride(
	ctx context.Context, writer authenticationv1.UserInfo, parent *field.Path, override, clusterOverride bool,
) (field.ErrorList, error) {
	path := parent.Child("clusterOverride")
	switch {
	case !clusterOverride:
		return nil, nil
	case !override:
		return field.ErrorList{field.Invalid(path, true, "extends an override: set override too")}, nil
	}
	review := &authorizationv1.SubjectAccessReview{
		Spec: reviewOf(writer, authorizationv1.ResourceAttributes{Resource: "clusterkickpolicies", Verb: verbOverride}),
	}
	if err := v.reviews.Create(ctx, review); err != nil {
		return nil, fmt.Errorf("ask whether %s may override cluster policies: %w", writer.Username, err)
	}
	if review.Status.Allowed {
		return nil, nil
	}
	return field.ErrorList{field.Forbidden(path, fmt.Sprintf(
		"user %q has no right to %s clusterkickpolicies.%s; only a ClusterRoleBinding gives it",
		writer.Username, verbOverride, v1alpha1.GroupVersion.Group))}, nil
}

// reviewOf holds everything that an authorizer may use.
func reviewOf(writer authenticationv1.UserInfo, right authorizationv1.ResourceAttributes) authorizationv1.SubjectAccessReviewSpec {
	extra := make(map[string]authorizationv1.ExtraValue, len(writer.Extra))
	for key, values := range writer.Extra {
		extra[key] = authorizationv1.ExtraValue(values)
	}
	right.Group, right.Version = v1alpha1.GroupVersion.Group, v1alpha1.GroupVersion.Version
	return authorizationv1.SubjectAccessReviewSpec{
		User: writer.Username, UID: writer.UID, Groups: writer.Groups, Extra: extra, ResourceAttributes: &right,
	}
}
