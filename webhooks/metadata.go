package webhooks

import (
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/registration"
)

// validateMetadata restricts users who may only request restarts to the spec. Owners and labels can cause the deletion of a request,
// finalizers keep it forever, and annotations record which messages and redirected restarts are done.
func (w *requestWrite) validateMetadata(ctx context.Context) (errs field.ErrorList) {
	if w.byKICK {
		return nil
	}
	old := w.old
	updated := w.updated
	for _, part := range []struct {
		name, verb string
		safe       bool
	}{
		{"ownerReferences", "delete", isSafeOwnerChange(old, updated)},
		{"finalizers", "update", slices.Equal(old.Finalizers, updated.Finalizers)},
		{"labels", "update", isSafeLabelChange(old.Labels, updated.Labels)},
		{"annotations", "update", isSafeAnnotationChange(old.Annotations, updated.Annotations, w.dryRun)},
	} {
		if !part.safe && !w.allowedOnRequest(ctx, part.verb) {
			errs = append(errs, field.Forbidden(field.NewPath("metadata", part.name), fmt.Sprintf(
				"user %q has no permission to %s kickrequests.%s in this namespace; to request a restart, write only spec.manual",
				w.writer.Username, part.verb, v1alpha1.GroupVersion.Group)))
		}
	}
	return errs
}

// isSafeOwnerChange accepts unchanged owners, and the one owner that KICK itself sets on a request.
func isSafeOwnerChange(old, updated *v1alpha1.KickRequest) bool {
	target := updated.Spec.TargetRef
	own := []metav1.OwnerReference{{APIVersion: target.APIVersion, Kind: string(target.Kind), Name: target.Name, UID: target.UID}}
	owners := updated.OwnerReferences
	return equality.Semantic.DeepEqual(old.OwnerReferences, owners) || equality.Semantic.DeepEqual(own, owners)
}

// isSafeLabelChange accepts unchanged labels, and the label that excludes a request from backups.
func isSafeLabelChange(old, updated map[string]string) bool {
	const excluded = "velero.io/exclude-from-backup"
	onlyExcludes := updated[excluded] == "true" && equalExcept(old, updated, excluded)
	return maps.Equal(old, updated) || onlyExcludes
}

// isSafeAnnotationChange accepts the annotation that kubectl apply writes, and the annotation of kubectl kick wait in a dry run.
func isSafeAnnotationChange(old, updated map[string]string, dryRun bool) bool {
	if dryRun {
		return equalExcept(old, updated, corev1.LastAppliedConfigAnnotation, registration.SourcesAnnotation)
	}
	return equalExcept(old, updated, corev1.LastAppliedConfigAnnotation)
}

func equalExcept(a, b map[string]string, keys ...string) bool {
	a = maps.Clone(a)
	b = maps.Clone(b)
	for _, key := range keys {
		delete(a, key)
		delete(b, key)
	}
	return maps.Equal(a, b)
}
