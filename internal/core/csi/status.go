// Package csi checks Pods against what the Secrets Store CSI driver reports of their mounts.
//
// Each Pod fetches its own files, at its own time. So only its own status makes a Pod stale, and never another Pod's.
package csi

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// Status is what KICK keeps of a SecretProviderClassPodStatus.
type Status struct {
	Namespace, Class string
	// UID is that of the status, and Pod that of its owner. The new Pod of a StatefulSet may take over the status of its predecessor.
	UID, Pod   types.UID
	Generation int64
	CreatedAt  time.Time
	// RotatedAt is the time of the last write that may have changed the versions. It is zero if the Pod has had no other versions.
	RotatedAt time.Time
	// Versions is a keyed digest of the versions, zero if the provider has given none. A version may be a hash of the content.
	Versions uint64
	// Unversioned is true if some object has no version.
	Unversioned bool
}

// NextStatus completes a status that was last written at writtenAt. before is the previous status, nil at the first read.
//
// The object has no history. Its generation counts its changes, so a first read shows that the object has changed, but not how.
func NextStatus(before *Status, next Status, writtenAt time.Time) Status {
	known := before != nil && before.UID == next.UID
	samePod := known && before.Pod == next.Pod
	switch {
	case next.Generation <= 1:
	case known && before.Pod != next.Pod && next.Generation <= before.Generation+1: // The only write is the mount of the new Pod.
	case samePod && next.Versions == before.Versions, samePod && next.Versions == 0:
		next.RotatedAt = before.RotatedAt
		next.Versions = before.Versions
	case next.Versions != 0:
		next.RotatedAt = writtenAt
	}
	return next
}

// Report holds the statuses of one namespace.
type Report struct {
	Statuses []Status
	// Unavailable says why the statuses are not known, empty if they are.
	Unavailable string
	// Watched is true if the reader has watched the statuses, and so can tell a new version from another write.
	Watched bool
}

// Rotated reports whether the files of some Pod may have changed, for one of the classes.
func (r Report) Rotated(classes []sourceref.Reference) bool {
	return slices.ContainsFunc(r.Statuses, func(status Status) bool {
		return !status.RotatedAt.IsZero() && ContainsClass(classes, status.Class)
	})
}

// ContainsClass reports whether a class is one of the classes.
func ContainsClass(classes []sourceref.Reference, name string) bool {
	return slices.ContainsFunc(classes, func(class sourceref.Reference) bool { return class.Name == name })
}

// Source names a class as the cause of a restart.
func Source(class string) sourceref.Source {
	return sourceref.Source{Kind: v1alpha1.SecretProviderClass, Name: class}
}

// classOf returns the class of a volume, empty for none. It ignores the name of the driver, which a flag of the driver can change.
func classOf(volume *corev1.Volume) string {
	if volume.CSI == nil {
		return ""
	}
	return volume.CSI.VolumeAttributes["secretProviderClass"]
}

// Classes returns the classes that containers mount, sorted by name. The kubelet leaves out a volume that no container mounts.
func Classes(spec *corev1.PodSpec) []sourceref.Reference {
	var uses []sourceref.Reference
	for i := range spec.Volumes {
		volume := spec.Volumes[i].Name
		class := classOf(&spec.Volumes[i])
		if class == "" {
			continue
		}
		for _, container := range slices.Concat(spec.InitContainers, spec.Containers) {
			if slices.ContainsFunc(container.VolumeMounts, func(mount corev1.VolumeMount) bool { return mount.Name == volume }) {
				reader := sourceref.Reader{Container: container.Name, Channel: sourceref.Volume}
				uses = append(uses, sourceref.Reference{Source: Source(class), Readers: []sourceref.Reader{reader}, AllKeys: true})
			}
		}
	}
	return sourceref.Merge(uses)
}

// mountsTwice reports whether several volumes of a Pod share the status of a class. The driver then rewrites it at every poll.
func mountsTwice(spec *corev1.PodSpec, class string) bool {
	count := 0
	for i := range spec.Volumes {
		if classOf(&spec.Volumes[i]) == class {
			count++
		}
	}
	return count > 1
}
