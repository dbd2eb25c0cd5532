package webhooks

import (
	"context"
	"fmt"
	"regexp"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	logf "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// +kubebuilder:webhook:path=/validate-kick-dev-v1alpha1-kickpolicy,mutating=false,failurePolicy=fail,sideEffects=None,groups=kick.dev,resources=kickpolicies,verbs=create;update,versions=v1alpha1,name=kickpolicy.kick.dev,admissionReviewVersions=v1,timeoutSeconds=5,matchPolicy=Equivalent

// kickPolicyPath is where the API server finds the validator of policies.
const kickPolicyPath = "/validate-kick-dev-v1alpha1-kickpolicy"

// kickPolicyValidator refuses invalid policies and warns of questionable ones.
type kickPolicyValidator struct {
	// cache reads policies, workloads reads workloads from the cache.
	cache     client.Reader
	workloads *workload.Client
	clock     Clock
	// namespace is KICK's own.
	namespace string
}

// ValidateCreate implements admission.Validator.
func (v *kickPolicyValidator) ValidateCreate(ctx context.Context, created *v1alpha1.KickPolicy) (admission.Warnings, error) {
	parsed, faults := policy.Parse(created)
	if len(faults) > 0 {
		return nil, invalidPolicy(created, faults)
	}
	return v.advice(ctx, created, parsed), nil
}

// ValidateUpdate implements admission.Validator. It refuses only new faults, so that a fault stored while the webhook was
// down does not block labels, finalizers or corrections.
func (v *kickPolicyValidator) ValidateUpdate(ctx context.Context, old, updated *v1alpha1.KickPolicy) (admission.Warnings, error) {
	parsed, faults := policy.Parse(updated)
	if len(faults) > 0 {
		return nil, invalidPolicy(updated, addedFaults(ValidateKickPolicy(old), faults))
	}
	return v.advice(ctx, updated, parsed), nil
}

// ValidateDelete implements admission.Validator. It allows every deletion.
func (*kickPolicyValidator) ValidateDelete(context.Context, *v1alpha1.KickPolicy) (admission.Warnings, error) {
	return nil, nil
}

// ValidateKickPolicy returns every fault of a policy, with the path of its field.
func ValidateKickPolicy(created *v1alpha1.KickPolicy) field.ErrorList {
	_, faults := policy.Parse(created)
	return faults
}

// addedFaults returns the faults that an update adds. A fault that only moved within its list is not new.
func addedFaults(before, after field.ErrorList) field.ErrorList {
	known := map[string]int{}
	for _, fault := range before {
		known[withoutIndexes(fault)]++
	}
	var added field.ErrorList
	for _, fault := range after {
		if known[withoutIndexes(fault)]--; known[withoutIndexes(fault)] < 0 {
			added = append(added, fault)
		}
	}
	return added
}

// index matches a list index in a field path.
var index = regexp.MustCompile(`\[\d+\]`)

// withoutIndexes formats a fault without list indexes, which shift when items are added or removed.
func withoutIndexes(fault *field.Error) string {
	unplaced := *fault
	unplaced.Field = index.ReplaceAllString(fault.Field, "[]")
	return unplaced.Error()
}

// advice collects the warnings for a valid policy. A failed read costs some warnings and never refuses the policy.
func (v *kickPolicyValidator) advice(ctx context.Context, judged *v1alpha1.KickPolicy, parsed policy.Policy) admission.Warnings {
	surroundings, err := v.surroundings(ctx, judged)
	if err != nil {
		logf.FromContext(ctx).Error(err, "admitting a policy without checking it against its namespace")
	}
	return advise(judged, parsed, surroundings)
}

func (v *kickPolicyValidator) surroundings(ctx context.Context, judged *v1alpha1.KickPolicy) (surroundings, error) {
	around := surroundings{now: v.clock.Now(), reserved: judged.Namespace == v.namespace}
	var policies v1alpha1.KickPolicyList
	if err := v.cache.List(ctx, &policies, client.InNamespace(judged.Namespace)); err != nil {
		return around, fmt.Errorf("list the policies of namespace %s: %w", judged.Namespace, err)
	}
	for i := range policies.Items {
		if other := &policies.Items[i]; other.Name != judged.Name {
			parsed, _ := policy.Parse(other) // A policy with an invalid selector selects nothing.
			around.policies = append(around.policies, parsed)
		}
	}
	workloads, err := v.workloads.InNamespace(ctx, judged.Namespace)
	if err != nil {
		return around, err
	}
	for _, w := range workloads {
		around.workloads = append(around.workloads, neighbour{Candidate: w.Candidate(), annotations: w.Object().GetAnnotations()})
	}
	around.listed = true
	return around, nil
}

func invalidPolicy(object *v1alpha1.KickPolicy, faults field.ErrorList) error {
	return invalid("KickPolicy", object.Name, faults)
}

// invalid is the error that names all faults of an object, nil if there are none.
func invalid(kind, name string, faults field.ErrorList) error {
	if len(faults) == 0 {
		return nil
	}
	return apierrors.NewInvalid(schema.GroupKind{Group: v1alpha1.GroupVersion.Group, Kind: kind}, name, faults)
}
