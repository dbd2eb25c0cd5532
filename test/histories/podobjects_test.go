package histories

import (
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// listPods answers a list of Pods.
func (w *workload) listPods() []corev1.Pod {
	objects := make([]corev1.Pod, len(w.pods))
	for i, p := range w.pods {
		objects[i] = p.object()
	}
	return objects
}

// object is the Pod as the API server returns it.
func (p *pod) object() corev1.Pod {
	object := corev1.Pod{ObjectMeta: p.w.ownedMeta(p.name, p.created), Spec: p.revision.template.Spec}
	object.UID = p.uid
	object.Labels = map[string]string{appsv1.ControllerRevisionHashLabelKey: p.revision.name}
	if p.w.key.kind == v1alpha1.Deployment || p.w.isArgoRollout() {
		owner := &object.OwnerReferences[0]
		owner.Kind = "ReplicaSet"
		owner.Name = p.revision.name
		owner.UID = types.UID(p.revision.name)
		object.Labels = map[string]string{appsv1.DefaultDeploymentUniqueLabelKey: strings.TrimPrefix(owner.Name, p.w.key.name+"-")}
	}
	if p.w.isArgoRollout() {
		object.Labels[rolloutHashLabel] = p.revision.name
	}
	if p.deleted {
		end := inSeconds(p.deletedAt.Add(gracePeriod))
		object.DeletionTimestamp = &end
		object.DeletionGracePeriodSeconds = new(int64(gracePeriod / time.Second))
	}
	if !p.scheduledAt.IsZero() {
		object.Spec.NodeName = p.node.name
	}
	if p.w.isDaemonSet() {
		object.Spec.Affinity = p.node.affinity()
	}
	object.ManagedFields = p.managedFields()
	object.Status = p.status()
	return object
}

// The fields that the creator of a Pod and its kubelet own. The API server sets the timestamp of the binding, and no field manager owns
// that timestamp.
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
	scheduled := condition(corev1.PodScheduled, !p.scheduledAt.IsZero(), latest(p.created, p.scheduledAt))
	if fitsNowhere := p.node.full || p.w.c.now.Sub(p.created) > 5*time.Second; fitsNowhere && p.scheduledAt.IsZero() {
		scheduled.Reason = corev1.PodReasonUnschedulable
	}
	status := corev1.PodStatus{Conditions: []corev1.PodCondition{scheduled}}
	if p.startedAt.IsZero() {
		return status
	}
	status.StartTime = new(inSeconds(p.startedAt))
	status.Conditions = append(status.Conditions, condition(corev1.PodReady, p.ready, latest(p.startedAt, p.readyAt)))
	inits := len(p.layout().inits) + len(p.layout().sidecars)
	for i, shown := range p.published {
		if i < inits {
			status.InitContainerStatuses = append(status.InitContainerStatuses, shown.status(p.readyWhenLost))
		} else {
			status.ContainerStatuses = append(status.ContainerStatuses, shown.status(p.readyWhenLost))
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

func (s containerState) status(ready bool) corev1.ContainerStatus {
	status := corev1.ContainerStatus{Name: s.name, RestartCount: s.restarts, Ready: ready}
	switch {
	case s.running:
		status.State.Running = &corev1.ContainerStateRunning{StartedAt: inSeconds(s.started)}
	case s.completed:
		status.State.Terminated = &corev1.ContainerStateTerminated{StartedAt: inSeconds(s.started), FinishedAt: inSeconds(s.finished)}
	default:
		status.State.Waiting = &corev1.ContainerStateWaiting{Reason: s.waitingReason}
	}
	if s.restarts > 0 {
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			ExitCode: 1, StartedAt: inSeconds(s.lastRun[0]), FinishedAt: inSeconds(s.lastRun[1]),
		}
	}
	return status
}
