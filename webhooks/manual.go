package webhooks

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// requestedAtTolerance is how far requestedAt may differ from now. It allows for clock skew, but not for backdating or scheduling a
// restart.
const requestedAtTolerance = 5 * time.Minute

var (
	targetPath = field.NewPath("spec", "targetRef")
	manualPath = field.NewPath("spec", "manual")
)

// manualInput is the input of validateManual.
type manualInput struct {
	// old is the manual restart that is replaced, nil if there is none.
	old       *v1alpha1.ManualRestart
	requested v1alpha1.ManualRestart
	// writer is the name of the writing user. mayOverride is true if that user may set override.
	writer      string
	mayOverride bool
	now         time.Time
}

// validateManual checks that the writer uses their own name and the current time, and overrides only with permission.
func validateManual(w manualInput) field.ErrorList {
	var errs field.ErrorList
	if w.requested.RequestedBy != w.writer {
		errs = append(errs, field.Invalid(manualPath.Child("requestedBy"), w.requested.RequestedBy,
			fmt.Sprintf("must be your own user name: write %q", w.writer)))
	}
	at := w.requested.RequestedAt
	atPath := manualPath.Child("requestedAt")
	formatted := at.UTC().Format(metav1.RFC3339Micro)
	switch {
	case at.Sub(w.now).Abs() > requestedAtTolerance:
		errs = append(errs, field.Invalid(atPath, formatted, fmt.Sprintf("must be within 5 minutes of the current time, which is %s",
			w.now.UTC().Format(metav1.RFC3339Micro))))
	case w.old != nil && at.Before(&w.old.RequestedAt):
		errs = append(errs, field.Invalid(atPath, formatted, fmt.Sprintf("must not be earlier than the previous manual restart, which "+
			"was requested at %s; write the current time",
			w.old.RequestedAt.UTC().Format(metav1.RFC3339Micro))))
	}
	if w.requested.Override && !w.mayOverride {
		errs = append(errs, field.Forbidden(manualPath.Child("override"), fmt.Sprintf(
			"user %q has no permission to %s kickrequests.%s in this namespace; ask for the role kick-override (kick-cluster-override "+
				"if a ClusterKickPolicy has overrideRight: Cluster), or leave out override and let the restart wait for windows and GitOps",
			w.writer, verbOverride, v1alpha1.GroupVersion.Group)))
	}
	return errs
}

// validateName checks that a request has the name derived from its target.
func validateName(kickRequest *v1alpha1.KickRequest) field.ErrorList {
	want := request.Name(kickRequest.Spec.TargetRef.Kind, kickRequest.Spec.TargetRef.Name)
	if kickRequest.Name == want {
		return nil
	}
	return field.ErrorList{field.Invalid(field.NewPath("metadata", "name"), kickRequest.Name,
		fmt.Sprintf("must be %q, because the name of a KickRequest is derived from spec.targetRef", want))}
}

// validateTargetKind checks that the target has a kind of workload, and the API version of that kind.
func validateTargetKind(target v1alpha1.TargetRef) field.ErrorList {
	if !workload.Known(target.Kind) {
		return field.ErrorList{field.NotSupported(targetPath.Child("kind"), target.Kind, workload.Kinds())}
	}
	if version := target.Kind.GroupVersion().String(); target.APIVersion != version {
		return field.ErrorList{field.NotSupported(targetPath.Child("apiVersion"), target.APIVersion, []string{version})}
	}
	return nil
}

// validateTargetUID compares the target with the UID of the workload, which is empty if the workload does not exist.
func validateTargetUID(target v1alpha1.TargetRef, uid types.UID) field.ErrorList {
	if uid != "" && uid == target.UID {
		return nil
	}
	name := textutil.ObjectName(target.Kind, target.Name) // The message says neither whether it exists, nor its UID.
	return field.ErrorList{field.Invalid(targetPath.Child("uid"), target.UID, fmt.Sprintf(
		"the namespace has no %s with this UID: check the name, and write what kubectl get %[1]s -o jsonpath={.metadata.uid} prints",
		name))}
}
