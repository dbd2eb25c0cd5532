package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/test/internal/fixture"
)

// createOriginal creates the first node and the first workload, and returns the one Pod that the workload's controller makes.
func (w *wideCluster) createOriginal(ctx context.Context) (*corev1.Pod, error) {
	key := wideKey(0)
	node := &corev1.Node{
		Name: wideNode(0), Labels: wideLabels(),
		Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}},
	}
	app := deployment(key)
	template := &app.Spec.Template
	template.Spec = ordinaryPodSpec(fixture.FromSecret(key.Name))
	template.Spec.NodeSelector = wideLabels()
	template.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	var workload client.Object = app
	if w.size.resource == daemonSets {
		spec := appsv1.DaemonSetSpec{Selector: app.Spec.Selector, Template: *template}
		workload = &appsv1.DaemonSet{ObjectMeta: app.ObjectMeta, Spec: spec}
	}
	if err := w.k8s.create(ctx, []client.Object{node, workload}); err != nil {
		return nil, err
	}
	var pods corev1.PodList
	err := poll(ctx, 50*time.Millisecond, "the first Pod", func() (bool, error) {
		err := w.k8s.List(ctx, &pods, client.InNamespace(key.Namespace))
		return len(pods.Items) > 0, err
	})
	if err != nil {
		return nil, err
	}
	// KICK parses the managed fields of a Pod only if the Pod was scheduled in a later second than it was created.
	return &pods.Items[0], errors.Join(w.k8s.patch(ctx, node, `{"spec":{"taints":null}}`), sleep(ctx, time.Second))
}

// countPods writes what the controllers of the first Pod would report once all its copies exist.
func (w *wideCluster) countPods(ctx context.Context, pod *corev1.Pod) error {
	all := int32(w.size.podsEach)
	ready := all
	if w.unready {
		ready = 0
	}
	owner := metav1.ObjectMeta{Namespace: pod.Namespace, Name: metav1.GetControllerOf(pod).Name}
	if w.size.resource == daemonSets {
		set := &appsv1.DaemonSet{ObjectMeta: owner}
		if err := w.k8s.Get(ctx, wideKey(0), set); err != nil {
			return fmt.Errorf("read the first DaemonSet: %w", err)
		}
		set.Status = appsv1.DaemonSetStatus{
			ObservedGeneration: set.Generation, DesiredNumberScheduled: all, CurrentNumberScheduled: all, UpdatedNumberScheduled: all,
			NumberReady: ready, NumberAvailable: ready, NumberUnavailable: all - ready,
		}
		return w.k8s.Status().Update(ctx, set)
	}
	const scale = `{"spec":{"replicas":%d}}`
	set := &appsv1.ReplicaSet{ObjectMeta: owner}
	app := deployment(wideKey(0))
	if err := errors.Join(w.k8s.patch(ctx, set, scale, all), w.k8s.patch(ctx, app, scale, all)); err != nil {
		return err
	}
	set.Status = appsv1.ReplicaSetStatus{ObservedGeneration: set.Generation, Replicas: all, ReadyReplicas: ready, AvailableReplicas: ready}
	app.Status = appsv1.DeploymentStatus{
		ObservedGeneration: app.Generation, Replicas: all, UpdatedReplicas: all,
		ReadyReplicas: ready, AvailableReplicas: ready, UnavailableReplicas: all - ready,
		Conditions: []appsv1.DeploymentCondition{{
			Type: appsv1.DeploymentProgressing, Status: corev1.ConditionTrue, Reason: "NewReplicaSetAvailable",
			Message: fmt.Sprintf("ReplicaSet %q has successfully progressed.", set.Name), LastUpdateTime: metav1.Now(),
		}},
	}
	return errors.Join(w.k8s.Status().Update(ctx, set), w.k8s.Status().Update(ctx, app))
}
