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
	"github.com/kick-dev/kick/webhooks/registration"
)

// metadataFaults keeps users who may only ask for restarts to the spec. Owners and labels can have a request deleted, finalizers keep
// it for ever, and annotations say which messages and redirected restarts are done.
func (w *requestWrite) metadataFaults(ctx context.Context) (faults field.ErrorList) {
	if w.own {
		return nil
	}
	old, judged := w.old, w.updated
	for _, part := range []struct {
		name, verb string
		harmless   bool
	}{
		{"ownerReferences", "delete", ownersHarmless(old, judged)},
		{"finalizers", "update", slices.Equal(old.Finalizers, judged.Finalizers)},
		{"labels", "update", labelsHarmless(old.Labels, judged.Labels)},
		{"annotations", "update", annotationsHarmless(old.Annotations, judged.Annotations, w.dryRun)},
	} {
		if !part.harmless && !w.may(ctx, part.verb) {
			faults = append(faults, field.Forbidden(field.NewPath("metadata", part.name), fmt.Sprintf(
				"user %q has no permission to %s kickrequests.%s in this namespace; to request a restart, write only spec.manual",
				w.writer.Username, part.verb, v1alpha1.GroupVersion.Group)))
		}
	}
	return faults
}

// ownersHarmless also accepts the one owner that KICK itself gives a request.
func ownersHarmless(old, judged *v1alpha1.KickRequest) bool {
	target := judged.Spec.TargetRef
	own := []metav1.OwnerReference{{APIVersion: target.APIVersion, Kind: string(target.Kind), Name: target.Name, UID: target.UID}}
	owners := judged.OwnerReferences
	return equality.Semantic.DeepEqual(old.OwnerReferences, owners) || equality.Semantic.DeepEqual(own, owners)
}

// labelsHarmless also accepts the label that keeps a request out of backups.
func labelsHarmless(old, updated map[string]string) bool {
	const excluded = "velero.io/exclude-from-backup"
	return maps.Equal(old, updated) || updated[excluded] == "true" && equalBut(old, updated, excluded)
}

// annotationsHarmless also accepts what kubectl apply writes, and the question of kubectl kick wait.
func annotationsHarmless(old, updated map[string]string, dryRun bool) bool {
	if dryRun {
		return equalBut(old, updated, corev1.LastAppliedConfigAnnotation, registration.SourcesAnnotation)
	}
	return equalBut(old, updated, corev1.LastAppliedConfigAnnotation)
}

func equalBut(a, b map[string]string, keys ...string) bool {
	a, b = maps.Clone(a), maps.Clone(b)
	for _, key := range keys {
		delete(a, key)
		delete(b, key)
	}
	return maps.Equal(a, b)
}
