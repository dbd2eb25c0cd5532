package webhooks

import (
	"cmp"
	"context"
	"slices"

	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/health"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// +kubebuilder:webhook:path=/validate-kick-dev-v1alpha1-kickrequest,mutating=false,failurePolicy=fail,sideEffects=None,groups=kick.dev,resources=kickrequests,verbs=create;update,versions=v1alpha1,name=kickrequest.kick.dev,admissionReviewVersions=v1,timeoutSeconds=5,matchPolicy=Equivalent

// The access review for an override is local to the namespace, so KICK needs no cluster-wide permission for it.
//
// +kubebuilder:rbac:groups=authorization.k8s.io,resources=localsubjectaccessreviews,verbs=create

// restoredLabel marks the objects that Velero restores. A backup contains requests that were created without the label that excludes them.
const restoredLabel = "velero.io/restore-name"

// kickRequestPath is the URL path of the validating webhook for requests.
const kickRequestPath = "/validate-kick-dev-v1alpha1-kickrequest"

// verbOverride is the permission, on kickrequests, to let a restart bypass closed windows and GitOps checks.
const verbOverride = "override"

// kickRequestValidator denies requests with a wrong name, target, requester or time, and overrides without permission.
type kickRequestValidator struct {
	// workloads reads from the API server, because the cache may lack a workload that was just created.
	workloads *workload.Client
	// reviews creates the access reviews that check permissions.
	reviews client.Writer
	clock   Clock
	// account is the user name of KICK's own service account.
	account string
}

// ValidateCreate implements admission.Validator. It admits the dry runs that ask about KICK's health, which name no real workload.
func (v *kickRequestValidator) ValidateCreate(ctx context.Context, created *v1alpha1.KickRequest) (admission.Warnings, error) {
	w := v.writeOf(ctx, &v1alpha1.KickRequest{}, created)
	if w.dryRun && health.HasPlaceholder(created) {
		return nil, nil
	}
	return nil, w.result(slices.Concat(validateName(created), w.validateMetadata(ctx), w.validateProceed(ctx), w.validateRestart(ctx)))
}

// ValidateUpdate implements admission.Validator. It checks only the fields that the update changes.
func (v *kickRequestValidator) ValidateUpdate(ctx context.Context, old, updated *v1alpha1.KickRequest) (admission.Warnings, error) {
	w := v.writeOf(ctx, old, updated)
	errs := append(w.validateMetadata(ctx), w.validateProceed(ctx)...)
	if updated.Spec.TargetRef != old.Spec.TargetRef {
		errs = append(errs, field.Forbidden(targetPath,
			"is immutable, because each workload has its own KickRequest; to restart another workload, use kubectl kick restart"))
	}
	if updated.Spec.Manual != nil && !equality.Semantic.DeepEqual(old.Spec.Manual, updated.Spec.Manual) {
		errs = append(errs, w.validateRestart(ctx)...)
	}
	return nil, w.result(errs)
}

// ValidateDelete implements admission.Validator. It allows every deletion.
func (*kickRequestValidator) ValidateDelete(context.Context, *v1alpha1.KickRequest) (admission.Warnings, error) {
	return nil, nil
}

// requestWrite is the creation or update of a request that is being validated.
type requestWrite struct {
	*kickRequestValidator
	old, updated *v1alpha1.KickRequest
	writer       authenticationv1.UserInfo
	// byKICK is true if KICK is the writer.
	byKICK, dryRun bool
	// err is the first failed read. It is returned instead of the validation errors.
	err error
}

func (v *kickRequestValidator) writeOf(ctx context.Context, old, updated *v1alpha1.KickRequest) *requestWrite {
	request, err := admission.RequestFromContext(ctx)
	return &requestWrite{
		kickRequestValidator: v, old: old, updated: updated, writer: request.UserInfo, err: err,
		byKICK: v.account != "" && request.UserInfo.Username == v.account, dryRun: ptr.Deref(request.DryRun, false),
	}
}

func (w *requestWrite) result(errs field.ErrorList) error {
	if w.err != nil {
		return apierrors.NewInternalError(w.err) // Any other error would count as a denial.
	}
	return invalidError("KickRequest", w.updated.Name, errs)
}

// validateRestart checks the target and the manual restart. A backup may hold a request for a workload that is gone, with the manual
// restart of any user. Such a request needs no further check, because no workload can ever get its UID.
func (w *requestWrite) validateRestart(ctx context.Context) field.ErrorList {
	target := w.updated.Spec.TargetRef
	if errs := validateTargetKind(target); len(errs) > 0 {
		return errs
	}
	errs := validateTargetUID(target, w.uidOfTarget(ctx))
	if workloadGone := len(errs) > 0; workloadGone && w.updated.Labels[restoredLabel] != "" {
		return nil
	}
	requested := w.updated.Spec.Manual
	if len(errs) > 0 || requested == nil || w.byKICK {
		return errs
	}
	manual := manualInput{
		old: w.old.Spec.Manual, requested: *requested, writer: w.writer.Username, now: w.clock.Now(),
		mayOverride: requested.Override && w.allowedOnRequest(ctx, verbOverride),
	}
	return slices.Concat(validateManual(manual),
		w.validateClusterOverride(ctx, manualPath, requested.Override, requested.ClusterOverride),
		w.validateOverrideSuspend(ctx, requested))
}

// uidOfTarget returns the UID of the workload that has the target's name, empty for none.
func (w *requestWrite) uidOfTarget(ctx context.Context) types.UID {
	target := w.updated.Spec.TargetRef
	found, err := w.workloads.GetLive(ctx, workload.Key{Namespace: w.updated.Namespace, Kind: target.Kind, Name: target.Name})
	w.err = cmp.Or(w.err, err)
	if found == nil {
		return ""
	}
	return found.UID()
}
