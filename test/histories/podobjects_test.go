package histories

import (
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// lateBy is how far a list of Pods from the API server's cache may be behind.
const lateBy = 2 * time.Second

// pastPods are the Pods of a workload as they were from some time on.
type pastPods struct {
	since time.Time
	pods  []*pod
}

// keepPods keeps the Pods as they are now, for as long as a late list may show them.
func (w *workload) keepPods() {
	if w.unkept {
		w.past, w.unkept = append(w.past, pastPods{w.c.now, copies(w.pods)}), false
	}
	for len(w.past) > 1 && !w.past[1].since.After(w.c.now.Add(-lateBy)) {
		w.past = w.past[1:]
	}
}

func copies[T any](originals []*T) []*T {
	all := make([]*T, len(originals))
	for i, original := range originals {
		all[i] = new(*original)
	}
	return all
}

// listPods answers a list of Pods. Every second list from the API server's cache lags.
func (w *workload) listPods(cached bool) []corev1.Pod {
	shown := w.pods
	if cached {
		if w.lists++; w.lists%2 == 0 {
			for i, then := range w.past {
				if i == 0 || !then.since.After(w.c.now.Add(-lateBy)) {
					shown = then.pods
				}
			}
		}
	}
	objects := make([]corev1.Pod, len(shown))
	for i, p := range shown {
		objects[i] = p.object()
	}
	return objects
}

// object is the Pod as the API server returns it.
func (p *pod) object() corev1.Pod {
	object := corev1.Pod{ObjectMeta: p.w.owned(p.name, p.created), Spec: p.revision.template.Spec}
	object.Labels = map[string]string{appsv1.ControllerRevisionHashLabelKey: p.revision.name}
	object.OwnerReferences[0].Kind = string(p.w.key.kind)
	if p.w.key.kind == v1alpha1.Deployment {
		owner := &object.OwnerReferences[0]
		owner.Kind, owner.Name, owner.UID = "ReplicaSet", p.revision.name, types.UID(p.revision.name)
		object.Labels = map[string]string{appsv1.DefaultDeploymentUniqueLabelKey: strings.TrimPrefix(owner.Name, p.w.key.name+"-")}
	}
	if p.deleted {
		end := inSeconds(p.deletedAt.Add(grace))
		object.DeletionTimestamp, object.DeletionGracePeriodSeconds = &end, new(int64(grace/time.Second))
	}
	if !p.bound.IsZero() {
		object.Spec.NodeName = fmt.Sprintf("node-%d", p.ordinal)
	}
	object.ManagedFields, object.Status = p.managedFields(), p.status()
	return object
}

// The fields that the creator of a Pod and its kubelet own. The API server dates the binding, and no field manager owns that date.
var (
	creatorFields = metav1.NewFieldsV1(`{"f:spec":{"f:containers":{}}}`)
	kubeletFields = metav1.NewFieldsV1(`{"f:status":{"f:conditions":{"k:{\"type\":\"Ready\"}":{"f:lastTransitionTime":{}}},"f:startTime":{}}}`)
)

func (p *pod) managedFields() []metav1.ManagedFieldsEntry {
	entries := []metav1.ManagedFieldsEntry{{Manager: "kube-controller-manager", FieldsV1: creatorFields}}
	if !p.startedAt.IsZero() {
		entries = append(entries, metav1.ManagedFieldsEntry{Manager: "kubelet", Subresource: "status", FieldsV1: kubeletFields})
	}
	return entries
}

func (p *pod) status() corev1.PodStatus {
	status := corev1.PodStatus{Conditions: []corev1.PodCondition{condition(corev1.PodScheduled, !p.bound.IsZero(), latest(p.created, p.bound))}}
	if p.startedAt.IsZero() {
		return status
	}
	status.StartTime = new(inSeconds(p.startedAt))
	status.Conditions = append(status.Conditions, condition(corev1.PodReady, p.ready, latest(p.startedAt, p.readyAt)))
	inits := len(p.shape().inits) + len(p.shape().sidecars)
	for i, shown := range p.published {
		if i < inits {
			status.InitContainerStatuses = append(status.InitContainerStatuses, shown.status())
		} else {
			status.ContainerStatuses = append(status.ContainerStatuses, shown.status())
		}
	}
	return status
}

func condition(kind corev1.PodConditionType, holds bool, since time.Time) corev1.PodCondition {
	status := corev1.ConditionFalse
	if holds {
		status = corev1.ConditionTrue
	}
	return corev1.PodCondition{Type: kind, Status: status, LastTransitionTime: inSeconds(since)}
}

func (r run) status() corev1.ContainerStatus {
	status := corev1.ContainerStatus{Name: r.name, RestartCount: r.restarts}
	switch {
	case r.running:
		status.State.Running = &corev1.ContainerStateRunning{StartedAt: inSeconds(r.started)}
	case r.ended:
		status.State.Terminated = &corev1.ContainerStateTerminated{StartedAt: inSeconds(r.started), FinishedAt: inSeconds(r.finished)}
	default:
		status.State.Waiting = &corev1.ContainerStateWaiting{Reason: r.waitsFor}
	}
	if r.restarts > 0 {
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			StartedAt: inSeconds(r.formerly[0]), FinishedAt: inSeconds(r.formerly[1]),
		}
	}
	return status
}
