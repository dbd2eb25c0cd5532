package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// readyBeforeFailure is long enough for KICK to tell a Pod that has lost its readiness from a Pod that is starting.
const readyBeforeFailure = 3 * time.Second

// runPod does the work of the scheduler and the kubelet for the first Pod.
func (w *wideCluster) runPod(ctx context.Context, pod *corev1.Pod) error {
	binding := &corev1.Binding{Name: pod.Name, Target: corev1.ObjectReference{Name: wideNode(0)}}
	if err := w.k8s.SubResource("binding").Create(ctx, pod, binding); err != nil {
		return fmt.Errorf("schedule the first Pod: %w", err)
	}
	if err := w.patchAsKubelet(ctx, pod, setRunning); err != nil || !w.unready {
		return err
	}
	if err := sleep(ctx, readyBeforeFailure); err != nil {
		return err
	}
	return w.patchAsKubelet(ctx, pod, failProbe)
}

func (w *wideCluster) patchAsKubelet(ctx context.Context, pod *corev1.Pod, change func(*corev1.Pod, metav1.Time)) error {
	if err := w.k8s.Get(ctx, client.ObjectKeyFromObject(pod), pod); err != nil {
		return fmt.Errorf("read the first Pod: %w", err)
	}
	patch := client.StrategicMergeFrom(pod.DeepCopy())
	change(pod, metav1.Now())
	return w.k8s.Status().Patch(ctx, pod, patch, client.FieldOwner("kubelet"))
}

func setRunning(pod *corev1.Pod, now metav1.Time) {
	status := &pod.Status
	status.Phase = corev1.PodRunning
	status.StartTime = &now
	status.InitContainerStatuses = containerStatuses(pod.Spec.InitContainers,
		corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{StartedAt: now, FinishedAt: now}})
	status.ContainerStatuses = containerStatuses(pod.Spec.Containers,
		corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}})
	reached := []corev1.PodConditionType{corev1.PodReadyToStartContainers, corev1.PodInitialized, corev1.ContainersReady, corev1.PodReady}
	for _, name := range reached {
		condition := corev1.PodCondition{Type: name, Status: corev1.ConditionTrue, LastTransitionTime: now}
		status.Conditions = append(status.Conditions, condition)
	}
}

func failProbe(pod *corev1.Pod, now metav1.Time) {
	pod.Status.ContainerStatuses[0].Ready = false
	for i, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodReady || condition.Type == corev1.ContainersReady {
			pod.Status.Conditions[i] = corev1.PodCondition{
				Type: condition.Type, Status: corev1.ConditionFalse, Reason: "ContainersNotReady", LastTransitionTime: now,
			}
		}
	}
}

func containerStatuses(containers []corev1.Container, state corev1.ContainerState) (statuses []corev1.ContainerStatus) {
	digest := strings.Repeat("a", 64)
	for _, container := range containers {
		status := corev1.ContainerStatus{
			Name: container.Name, Image: container.Image,
			ImageID: container.Image + "@sha256:" + digest, ContainerID: "containerd://" + digest,
			Ready: true, Started: new(state.Running != nil), State: state, Resources: &container.Resources,
		}
		for _, mount := range container.VolumeMounts {
			status.VolumeMounts = append(status.VolumeMounts, corev1.VolumeMountStatus{Name: mount.Name, MountPath: mount.MountPath})
		}
		statuses = append(statuses, status)
	}
	return statuses
}
