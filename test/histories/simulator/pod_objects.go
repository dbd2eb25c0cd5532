package simulator

import (
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// RoleLabel is a label of Pods that no template has.
const RoleLabel = "role"

// listPods answers a list of Pods.
func (w *Workload) listPods() []corev1.Pod {
	objects := make([]corev1.Pod, len(w.Pods))
	for i, p := range w.Pods {
		objects[i] = p.object()
		if p.predecessor != nil && !p.Deleted {
			objects = append(objects, *p.predecessor)
		}
	}
	for _, r := range w.revisions {
		for _, p := range slices.Concat(r.unreplaced, r.abandoned) {
			if p.identity() == "" { // A ReplicaSet keeps its failed Pods.
				objects = append(objects, *p.failedObject())
			}
		}
	}
	return objects
}

// failedObject is a Pod that the exit of its application has ended.
func (p *Pod) failedObject() *corev1.Pod {
	object := p.object()
	object.DeletionTimestamp = nil
	object.DeletionGracePeriodSeconds = nil
	object.Status.Phase = corev1.PodFailed
	app := p.Containers[len(p.Containers)-1]
	ended := &corev1.ContainerStateTerminated{ExitCode: 1, StartedAt: InSeconds(app.lastRun[0]), FinishedAt: InSeconds(app.lastRun[1])}
	object.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: app.name, State: corev1.ContainerState{Terminated: ended}}}
	return &object
}

// object is the Pod as the API server returns it.
func (p *Pod) object() corev1.Pod {
	object := corev1.Pod{ObjectMeta: p.Workload.ownedMeta(p.Name, p.created), Spec: p.Revision.template.Spec}
	object.UID = p.uid
	object.Labels = map[string]string{appsv1.ControllerRevisionHashLabelKey: p.Revision.name}
	if p.Workload.Key.Kind == v1alpha1.Deployment || p.Workload.IsArgoRollout() {
		owner := &object.OwnerReferences[0]
		owner.Kind = "ReplicaSet"
		owner.Name = p.Revision.name
		owner.UID = types.UID(p.Revision.name)
		object.Labels = map[string]string{appsv1.DefaultDeploymentUniqueLabelKey: strings.TrimPrefix(owner.Name, p.Workload.Key.Name+"-")}
	}
	if p.Workload.IsArgoRollout() {
		object.Labels[rolloutHashLabel] = p.Revision.name
	}
	if p.Workload.Cluster.RoleBudget {
		object.Labels[RoleLabel] = "member"
	}
	if p.Deleted {
		end := InSeconds(p.deletedAt.Add(gracePeriod))
		object.DeletionTimestamp = &end
		object.DeletionGracePeriodSeconds = new(int64(gracePeriod / time.Second))
	}
	if !p.ScheduledAt.IsZero() {
		object.Spec.NodeName = p.Node.Name
	}
	if p.Workload.IsDaemonSet() {
		object.Spec.Affinity = p.Node.affinity()
	}
	object.ManagedFields = p.managedFields()
	object.Status = p.status()
	return object
}

// The fields that the creator of a Pod and its kubelet own. The API server sets the timestamp of the binding, and no field manager owns
// that timestamp.
var (
	creatorFields = metav1.NewFieldsV1(`{"f:spec":{"f:containers":{}}}`)
	kubeletFields = metav1.NewFieldsV1(
		`{"f:status":{"f:conditions":{"k:{\"type\":\"Ready\"}":{"f:lastTransitionTime":{}}},"f:startTime":{}}}`)
)

func (p *Pod) managedFields() []metav1.ManagedFieldsEntry {
	entries := []metav1.ManagedFieldsEntry{{Manager: "kube-controller-manager", FieldsV1: creatorFields}}
	if !p.startedAt.IsZero() {
		entries = append(entries, metav1.ManagedFieldsEntry{Manager: "kubelet", Subresource: "status", FieldsV1: kubeletFields})
	}
	return entries
}

func (p *Pod) status() corev1.PodStatus {
	scheduled := condition(corev1.PodScheduled, !p.ScheduledAt.IsZero(), Latest(p.created, p.ScheduledAt))
	if fitsNowhere := p.Node.Full || p.Workload.Cluster.Now.Sub(p.created) > 5*time.Second; fitsNowhere && p.ScheduledAt.IsZero() {
		scheduled.Reason = corev1.PodReasonUnschedulable
	}
	status := corev1.PodStatus{Conditions: []corev1.PodCondition{scheduled}}
	if p.startedAt.IsZero() {
		return status
	}
	status.StartTime = new(InSeconds(p.startedAt))
	status.Conditions = append(status.Conditions, condition(corev1.PodReady, p.Ready, Latest(p.startedAt, p.readyAt)))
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
	return corev1.PodCondition{Type: kind, Status: status, LastTransitionTime: InSeconds(since)}
}

func (s containerState) status(ready bool) corev1.ContainerStatus {
	status := corev1.ContainerStatus{Name: s.name, RestartCount: s.Restarts, Ready: ready}
	switch {
	case s.running:
		status.State.Running = &corev1.ContainerStateRunning{StartedAt: InSeconds(s.started)}
	case s.completed:
		status.State.Terminated = &corev1.ContainerStateTerminated{StartedAt: InSeconds(s.started), FinishedAt: InSeconds(s.finished)}
	default:
		status.State.Waiting = &corev1.ContainerStateWaiting{Reason: s.waitingReason}
	}
	if s.Restarts > 0 {
		status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
			ExitCode: 1, StartedAt: InSeconds(s.lastRun[0]), FinishedAt: InSeconds(s.lastRun[1]),
		}
	}
	return status
}
