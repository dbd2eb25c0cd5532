package webhooks

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// +kubebuilder:webhook:path=/validate-kick-dev-v1alpha1-kickrequest,mutating=false,failurePolicy=fail,sideEffects=None,groups=kick.dev,resources=kickrequests,verbs=create;update,versions=v1alpha1,name=kickrequest.kick.dev,admissionReviewVersions=v1,timeoutSeconds=5,matchPolicy=Equivalent

// The access review for an override is local to the namespace, so KICK needs no cluster-wide permission for it.
//
// +kubebuilder:rbac:groups=authorization.k8s.io,resources=localsubjectaccessreviews,verbs=create

// restoredLabel marks what Velero restores. A backup holds requests if they were made without the label that keeps them out.
const restoredLabel = "velero.io/restore-name"

// kickRequestPath is where the API server finds the validator of requests.
const kickRequestPath = "/validate-kick-dev-v1alpha1-kickrequest"

// verbOverride is the right, on kickrequests, to let a restart pass closed windows and GitOps.
const verbOverride = "override"

// kickRequestValidator refuses requests with a wrong name, target, requester or time, and overrides without permission.
type kickRequestValidator struct {
	// workloads reads from the API server, because the cache may lack a workload that was just created.
	workloads *workload.Client
	// reviews asks the API server about rights.
	reviews client.Writer
	clock   Clock
	// account is the user name of KICK's own service account.
	account string
}

// ValidateCreate implements admission.Validator.
func (v *kickRequestValidator) ValidateCreate(ctx context.Context, created *v1alpha1.KickRequest) (admission.Warnings, error) {
	faults, err := v.validateWriter(ctx, &v1alpha1.KickRequest{}, created)
	if err != nil {
		return nil, err
	}
	return nil, v.validate(ctx, nil, created, append(validateName(created), faults...))
}

// ValidateUpdate implements admission.Validator. It checks only the fields that the update changes.
func (v *kickRequestValidator) ValidateUpdate(ctx context.Context, old, updated *v1alpha1.KickRequest) (admission.Warnings, error) {
	faults, err := v.validateWriter(ctx, old, updated)
	if err != nil {
		return nil, err
	}
	if updated.Spec.TargetRef != old.Spec.TargetRef {
		faults = append(faults, field.Forbidden(targetPath,
			"is immutable: there is one request per workload, and another workload has another request"))
	}
	if updated.Spec.Manual == nil || equality.Semantic.DeepEqual(old.Spec.Manual, updated.Spec.Manual) {
		return nil, invalid("KickRequest", updated.Name, faults)
	}
	return nil, v.validate(ctx, old.Spec.Manual, updated, faults)
}

// validateWriter checks the parts of a request that depend on nothing but who writes them.
func (v *kickRequestValidator) validateWriter(ctx context.Context, old, judged *v1alpha1.KickRequest) (field.ErrorList, error) {
	metadataFaults, err := v.validateMetadata(ctx, old, judged)
	if err != nil {
		return nil, apierrors.NewInternalError(err)
	}
	proceedFaults, err := v.validateProceed(ctx, old.Spec.Proceed, judged)
	return append(metadataFaults, proceedFaults...), err
}

// validate checks the target and the manual restart, and reports their faults after the given ones.
func (v *kickRequestValidator) validate(
	ctx context.Context, old *v1alpha1.ManualRestart, judged *v1alpha1.KickRequest, faults field.ErrorList,
) error {
	targetFaults, err := v.validateTarget(ctx, judged)
	if err != nil {
		return apierrors.NewInternalError(err) // Any other error would count as a verdict.
	}
	if len(targetFaults) > 0 && judged.Labels[restoredLabel] != "" { // KICK discards a request of an earlier workload unread.
		return invalid("KickRequest", judged.Name, faults)
	}
	manualFaults, err := v.validateManual(ctx, old, judged)
	if err != nil {
		return apierrors.NewInternalError(err)
	}
	return invalid("KickRequest", judged.Name, slices.Concat(faults, targetFaults, manualFaults))
}

// ValidateDelete implements admission.Validator. It allows every deletion.
func (*kickRequestValidator) ValidateDelete(context.Context, *v1alpha1.KickRequest) (admission.Warnings, error) {
	return nil, nil
}

// validateTarget compares the target with the workload of that name.
func (v *kickRequestValidator) validateTarget(ctx context.Context, judged *v1alpha1.KickRequest) (field.ErrorList, error) {
	target := judged.Spec.TargetRef
	key := workload.Key{Namespace: judged.Namespace, Kind: target.Kind, Name: target.Name}
	if !workload.Known(target.Kind) {
		return field.ErrorList{field.NotSupported(targetPath.Child("kind"), target.Kind, workload.Kinds())}, nil
	}
	if version := target.Kind.GroupVersion().String(); target.APIVersion != version {
		return field.ErrorList{field.NotSupported(targetPath.Child("apiVersion"), target.APIVersion, []string{version})}, nil
	}
	found, err := v.workloads.Read(ctx, key)
	if err != nil {
		return nil, err
	}
	if found == nil {
		return validateTargetUID(target, ""), nil
	}
	return validateTargetUID(target, found.UID()), nil
}

// validateManual checks a new or changed manual restart.
func (v *kickRequestValidator) validateManual(
	ctx context.Context, old *v1alpha1.ManualRestart, judged *v1alpha1.KickRequest,
) (field.ErrorList, error) {
	asked := judged.Spec.Manual
	request, err := admission.RequestFromContext(ctx)
	if err != nil {
		return nil, fmt.Errorf("find out who writes: %w", err)
	}
	writer := request.UserInfo
	if asked == nil || v.account != "" && writer.Username == v.account {
		return nil, nil
	}
	may := true
	if asked.Override {
		if may, err = v.may(ctx, writer, verbOverride, judged); err != nil {
			return nil, err
		}
	}
	clusterFaults, err := v.validateClusterOverride(ctx, writer, manualPath, asked.Override, asked.ClusterOverride)
	return append(validateManual(manualInput{
		old: old, asked: *asked, writer: writer.Username, mayOverride: may, now: v.clock.Now(),
	}), clusterFaults...), err
}
