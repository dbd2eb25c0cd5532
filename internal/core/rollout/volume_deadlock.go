package rollout

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/kick-dev/kick/internal/core/textutil"
)

// VolumeDeadlockWarning warns that the restart of a Deployment may deadlock: new Pods have to be ready before old Pods stop, but need a
// volume that only one node or Pod may use. It is empty if there is no such risk.
func VolumeDeadlockWarning(deployment *appsv1.Deployment, claims []corev1.PersistentVolumeClaim) string {
	if state := OfDeployment(deployment); state.Replicas == 0 || state.MinAvailable < state.Replicas {
		return "" // Some old Pod stops before a new one is available.
	}
	for i := range deployment.Spec.Template.Spec.Volumes {
		mounted := deployment.Spec.Template.Spec.Volumes[i].PersistentVolumeClaim
		if mounted == nil {
			continue
		}
		at := slices.IndexFunc(claims, func(c corev1.PersistentVolumeClaim) bool { return c.Name == mounted.ClaimName })
		if at < 0 || !isReadWriteOnce(claims[at].Spec.AccessModes) {
			continue
		}
		return textutil.JoinParts(
			fmt.Sprintf("the PersistentVolumeClaim %s is %s, so a restart can deadlock: a new Pod on another node waits for the volume, "+
				"while the old Pod keeps it until the new Pod is ready", mounted.ClaimName, claims[at].Spec.AccessModes[0]),
			"use the Recreate strategy to avoid that")
	}
	return ""
}

// isReadWriteOnce reports whether only one node or one Pod can mount a volume.
func isReadWriteOnce(modes []corev1.PersistentVolumeAccessMode) bool {
	return len(modes) > 0 && !slices.ContainsFunc(modes, func(mode corev1.PersistentVolumeAccessMode) bool {
		return mode == corev1.ReadWriteMany || mode == corev1.ReadOnlyMany
	})
}
