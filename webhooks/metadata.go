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

// validateMetadata keeps users who may only ask for restarts to the spec. Owners and labels can have a request deleted, finalizers keep
// it for ever, and annotations say which messages and redirected restarts are done.
func (w *requestWrite) validateMetadata(ctx context.Context) (errs field.ErrorList) {
	if w.byKICK {
		return nil
	}
	old := w.old
	checked := w.updated
	for _, part := range []struct {
		name, verb string
		harmless   bool
	}{
		{"ownerReferences", "delete", isSafeOwnerChange(old, checked)},
		{"finalizers", "update", slices.Equal(old.Finalizers, checked.Finalizers)},
		{"labels", "update", isSafeLabelChange(old.Labels, checked.Labels)},
		{"annotations", "update", isSafeAnnotationChange(old.Annotations, checked.Annotations, w.dryRun)},
	} {
		if !part.harmless && !w.allowedOnRequest(ctx, part.verb) {
			errs = append(errs, field.Forbidden(field.NewPath("metadata", part.name), fmt.Sprintf(
				"user %q has no permission to %s kickrequests.%s in this namespace; to request a restart, write only spec.manual",
				w.writer.Username, part.verb, v1alpha1.GroupVersion.Group)))
		}
	}
	return errs
}

// isSafeOwnerChange also accepts the one owner that KICK itself gives a request.
func isSafeOwnerChange(old, checked *v1alpha1.KickRequest) bool {
	target := checked.Spec.TargetRef
	own := []metav1.OwnerReference{{APIVersion: target.APIVersion, Kind: string(target.Kind), Name: target.Name, UID: target.UID}}
	owners := checked.OwnerReferences
	return equality.Semantic.DeepEqual(old.OwnerReferences, owners) || equality.Semantic.DeepEqual(own, owners)
}

// isSafeLabelChange also accepts the label that keeps a request out of backups.
func isSafeLabelChange(old, updated map[string]string) bool {
	const excluded = "velero.io/exclude-from-backup"
	return maps.Equal(old, updated) || updated[excluded] == "true" && equalExcept(old, updated, excluded)
}

// isSafeAnnotationChange also accepts what kubectl apply writes, and the question of kubectl kick wait.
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
