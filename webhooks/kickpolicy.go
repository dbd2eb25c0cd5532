package webhooks

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/policywarning"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// +kubebuilder:webhook:path=/validate-kick-dev-v1alpha1-kickpolicy,mutating=false,failurePolicy=fail,sideEffects=None,groups=kick.dev,resources=kickpolicies;clusterkickpolicies,verbs=create;update,versions=v1alpha1,name=kickpolicy.kick.dev,admissionReviewVersions=v1,timeoutSeconds=5,matchPolicy=Equivalent
// +kubebuilder:webhook:path=/validate-kick-dev-v1alpha1-kickpolicy,mutating=false,failurePolicy=ignore,sideEffects=None,groups=kick.dev,resources=kickpolicies;clusterkickpolicies,verbs=update,versions=v1alpha1,name=suspend.kick.dev,admissionReviewVersions=v1,timeoutSeconds=2,matchPolicy=Equivalent

// kickPolicyPath is the URL path of the validating webhook for policies.
const kickPolicyPath = "/validate-kick-dev-v1alpha1-kickpolicy"

// policyValidator denies invalid policies of one kind, and warns about settings that are probably unintended.
type policyValidator[P v1alpha1.Policy] struct {
	resolver *facts.Resolver
	clock    Clock
	// reviews creates the access reviews that check permissions.
	reviews client.Writer
}

// policyHandler validates policies of both kinds.
func policyHandler(scheme *runtime.Scheme, resolver *facts.Resolver, clock Clock, reviews client.Writer) admission.HandlerFunc {
	namespaced := admission.WithValidator(scheme, &policyValidator[*v1alpha1.KickPolicy]{resolver, clock, reviews})
	cluster := admission.WithValidator(scheme, &policyValidator[*v1alpha1.ClusterKickPolicy]{resolver, clock, reviews})
	return func(ctx context.Context, request admission.Request) admission.Response {
		if request.Kind.Kind == v1alpha1.KindClusterPolicy {
			return cluster.Handle(ctx, request)
		}
		return namespaced.Handle(ctx, request)
	}
}

// ValidateCreate implements admission.Validator.
func (v *policyValidator[P]) ValidateCreate(ctx context.Context, created P) (admission.Warnings, error) {
	if errs := append(policy.Refusals(created), v.validatePolicyCount(ctx, created)...); len(errs) > 0 {
		return nil, invalidError(created.PolicyKind(), created.GetName(), errs)
	}
	return policywarning.InCluster(ctx, v.resolver, created, v.clock.Now(), v.canRead(ctx, created)), nil
}

// canRead lets the warnings name workloads only for a policy that is stored with this UID. Otherwise the requester may be a stranger.
func (v *policyValidator[P]) canRead(ctx context.Context, checked P) policywarning.CanReadFunc {
	stored, _ := v.resolver.ListPolicies(ctx, checked.GetNamespace())
	isIt := func(other v1alpha1.Policy) bool {
		return other.GetNamespace() == checked.GetNamespace() && other.GetUID() == checked.GetUID()
	}
	if !slices.ContainsFunc(stored, isIt) {
		return func(workload.Key) bool { return false }
	}
	return requesterCanRead(ctx, v.reviews)
}

// validatePolicyCount denies a policy beyond v1alpha1.MaxPolicies. The webhook for restarts checks every policy of a namespace, so this
// limit bounds its response time.
func (v *policyValidator[P]) validatePolicyCount(ctx context.Context, created P) field.ErrorList {
	stored, _ := v.resolver.ListPolicies(ctx, created.GetNamespace()) // A failed read never denies a policy.
	count := 0
	for _, other := range stored {
		if other.GetNamespace() == created.GetNamespace() && other.GetName() != created.GetName() {
			count++
		}
	}
	if count < v1alpha1.MaxPolicies {
		return nil
	}
	path := field.NewPath("metadata", "namespace")
	scope := "namespace"
	if created.PolicyKind() == v1alpha1.KindClusterPolicy {
		path = field.NewPath("metadata", "name")
		scope = "cluster"
	}
	return field.ErrorList{field.Forbidden(path, fmt.Sprintf(
		"the %s has %d policies, and the limit is %d; delete a policy, or extend an existing policy to select these workloads",
		scope, count, v1alpha1.MaxPolicies))}
}

// ValidateUpdate implements admission.Validator. It denies only new errors, so that an invalid policy that was stored while the webhook
// was down can still get labels, finalizers and fixes.
func (v *policyValidator[P]) ValidateUpdate(ctx context.Context, old, updated P) (admission.Warnings, error) {
	added := policy.AddedErrors(policy.Refusals(old), policy.Refusals(updated))
	if _, errs := policy.Parse(updated); len(errs)+len(added) > 0 {
		return nil, invalidError(updated.PolicyKind(), updated.GetName(), added)
	}
	before, _ := policy.Parse(old)
	alreadyWarned := policywarning.SystemWorkloads(old.Terms(), before) // It may be intended, so one warning is enough.
	warnings := policywarning.InCluster(ctx, v.resolver, updated, v.clock.Now(), v.canRead(ctx, old))
	warnings = slices.DeleteFunc(warnings, func(warning string) bool { return warning == alreadyWarned })
	return append(policywarning.MayBeReverted(old, updated), warnings...), nil
}

// ValidateDelete implements admission.Validator. It allows every deletion.
func (*policyValidator[P]) ValidateDelete(context.Context, P) (admission.Warnings, error) {
	return nil, nil
}

// invalidError returns an Invalid error that lists the validation errors of an object, nil if there are none.
func invalidError(kind, name string, errs field.ErrorList) error {
	if len(errs) == 0 {
		return nil
	}
	return apierrors.NewInvalid(schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: kind}, name, policy.TruncateErrors(errs))
}
