package rollout

import (
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// PodOrigin holds the fields that tie a Pod to a revision.
type PodOrigin struct {
	// Controller names the ReplicaSet or workload that controls the Pod, and Hash identifies its ControllerRevision.
	Controller, Hash string
	CreatedAt        time.Time
}

// OriginOf reads the origin of a Pod.
func OriginOf(pod *corev1.Pod) PodOrigin {
	origin := PodOrigin{Hash: pod.Labels[appsv1.ControllerRevisionHashLabelKey], CreatedAt: pod.CreationTimestamp.Time}
	if controller := metav1.GetControllerOfNoCopy(pod); controller != nil {
		origin.Controller = controller.Name
	}
	return origin
}

// Has reports whether a Pod belongs to the revision. A nil revision has no Pods.
func (r *Revision) Has(pod PodOrigin) bool {
	switch {
	case r == nil:
		return false
	case r.ByEviction:
		return !pod.CreatedAt.Before(r.CreatedAt)
	case pod.Controller == r.Name:
		return true
	default:
		return pod.Hash != "" && strings.HasSuffix(r.Name, pod.Hash)
	}
}
