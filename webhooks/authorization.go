package webhooks

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/policywarning"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// allowedOnRequest asks the API server whether the writer has a permission on this request.
func (w *requestWrite) allowedOnRequest(ctx context.Context, verb string) bool {
	return w.allowed(ctx, authorizationv1.ResourceAttributes{
		Resource: "kickrequests", Verb: verb, Namespace: w.updated.Namespace, Name: w.updated.Name,
	})
}

// allowed asks the API server whether the writer has a permission on one of KICK's kinds. Without a namespace, no RoleBinding counts.
func (w *requestWrite) allowed(ctx context.Context, permission authorizationv1.ResourceAttributes) bool {
	spec := accessReviewSpec(w.writer, v1alpha1.GroupVersion, permission)
	var status authorizationv1.SubjectAccessReviewStatus
	var err error
	if permission.Namespace == "" {
		review := &authorizationv1.SubjectAccessReview{Spec: spec}
		err = w.reviews.Create(ctx, review)
		status = review.Status
	} else {
		review := &authorizationv1.LocalSubjectAccessReview{Namespace: permission.Namespace, Spec: spec}
		err = w.reviews.Create(ctx, review)
		status = review.Status
	}
	if err != nil {
		w.err = cmp.Or(w.err,
			fmt.Errorf("check whether %s has permission to %s %s: %w", w.writer.Username, permission.Verb, permission.Resource, err))
	}
	return status.Allowed
}

// validateOverrideSuspend checks that the writer could end each suspension that the restart overrides.
func (w *requestWrite) validateOverrideSuspend(ctx context.Context, manual *v1alpha1.ManualRestart) (errs field.ErrorList) {
	path := manualPath.Child("overrideSuspend")
	if len(manual.OverrideSuspend) > 0 && !manual.Override {
		return field.ErrorList{field.Invalid(path, manual.OverrideSuspend, "works only together with override: also set override to true")}
	}
	for i, reference := range manual.OverrideSuspend {
		kind, name, _ := strings.Cut(reference, "/")
		var policy authorizationv1.ResourceAttributes
		switch kind {
		case v1alpha1.KindPolicy:
			policy = authorizationv1.ResourceAttributes{Resource: "kickpolicies", Namespace: w.updated.Namespace, Name: name}
		case v1alpha1.KindClusterPolicy:
			policy = authorizationv1.ResourceAttributes{Resource: "clusterkickpolicies", Name: name}
		}
		if len(validation.IsDNS1123Subdomain(policy.Name)) > 0 {
			errs = append(errs,
				field.Invalid(path.Index(i), reference, "does not name a policy: write KickPolicy/NAME or ClusterKickPolicy/NAME"))
			continue
		}
		mayEdit := slices.ContainsFunc([]string{"patch", "update"}, func(verb string) bool {
			policy.Verb = verb
			return w.allowed(ctx, policy)
		})
		if !mayEdit {
			errs = append(errs, field.Forbidden(path.Index(i), fmt.Sprintf(
				"user %q has no permission to edit %s; ask a user who may update that policy to request the restart",
				w.writer.Username, reference)))
		}
	}
	return errs
}

// validateClusterOverride checks the permission to override cluster policies. The review names no namespace, so no RoleBinding counts.
func (w *requestWrite) validateClusterOverride(ctx context.Context, parent *field.Path, override, clusterOverride bool) field.ErrorList {
	path := parent.Child("clusterOverride")
	switch {
	case !clusterOverride:
		return nil
	case !override:
		return field.ErrorList{field.Invalid(path, true, "works only together with override: also set override to true")}
	}
	if w.allowed(ctx, authorizationv1.ResourceAttributes{Resource: "clusterkickpolicies", Verb: verbOverride}) {
		return nil
	}
	return field.ErrorList{field.Forbidden(path, fmt.Sprintf(
		"user %q has no permission to %s clusterkickpolicies.%s; ask for a ClusterRoleBinding to the role kick-cluster-override (a "+
			"RoleBinding is not enough)",
		w.writer.Username, verbOverride, v1alpha1.GroupVersion.Group))}
}

// accessReviewSpec holds everything that an authorizer may use.
func accessReviewSpec(
	writer authenticationv1.UserInfo, api schema.GroupVersion, attributes authorizationv1.ResourceAttributes,
) authorizationv1.SubjectAccessReviewSpec {
	extra := make(map[string]authorizationv1.ExtraValue, len(writer.Extra))
	for key, values := range writer.Extra {
		extra[key] = authorizationv1.ExtraValue(values)
	}
	attributes.Group = api.Group
	attributes.Version = api.Version
	return authorizationv1.SubjectAccessReviewSpec{
		User: writer.Username, UID: writer.UID, Groups: writer.Groups, Extra: extra, ResourceAttributes: &attributes,
	}
}

// requesterCanRead checks the permissions of the user who sent the admission request. A failed access review counts as no permission.
func requesterCanRead(ctx context.Context, reviews client.Writer) policywarning.CanReadFunc {
	request, err := admission.RequestFromContext(ctx)
	return func(key workload.Key) bool {
		review := &authorizationv1.LocalSubjectAccessReview{
			Namespace: key.Namespace,
			Spec: accessReviewSpec(request.UserInfo, key.Kind.GroupVersion(), authorizationv1.ResourceAttributes{
				Resource: strings.ToLower(string(key.Kind)) + "s", Verb: "get", Namespace: key.Namespace, Name: key.Name,
			}),
		}
		return err == nil && reviews.Create(ctx, review) == nil && review.Status.Allowed
	}
}
