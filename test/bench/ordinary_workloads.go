package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// What each workload has with -ordinary.
const (
	ordinaryReplicas       = 3
	ordinaryOldReplicaSets = 10
	ordinarySources        = 5
)

// makeOrdinary gives a Deployment ordinary Pods and more sources. It returns the ConfigMaps that it has added. Their names begin with the
// Deployment's name, so that they are copied with it.
func makeOrdinary(workload *appsv1.Deployment) (added []client.Object) {
	sources := workload.Spec.Template.Spec.Containers[0].EnvFrom
	for len(sources) < ordinarySources {
		name := fmt.Sprintf("%s-settings-%d", workload.Name, len(sources))
		sources = append(sources, fromConfigMap(name))
		added = append(added, configMap(workload.Namespace, name, 1))
	}
	workload.Spec.Replicas = new(int32(ordinaryReplicas))
	workload.Spec.Template.Spec = ordinaryPodSpec(sources...)
	return added
}

// addOldReplicaSets rolls out one version of the workloads after the other, and waits until the old Pods are gone.
func (b *bench) addOldReplicaSets(ctx context.Context, keys []client.ObjectKey) error {
	const setVersion = `{"spec":{"template":{"metadata":{"annotations":{"example.com/version":"%d"}}}}}`
	for version := range ordinaryOldReplicaSets {
		deploy := func(i int) error { return b.k8s.patch(ctx, deployment(keys[i]), setVersion, version) }
		if _, err := b.rollouts(ctx, keys, func() (time.Time, error) { return time.Now(), parallel(ctx, len(keys), deploy) }); err != nil {
			return err
		}
	}
	return poll(ctx, 100*time.Millisecond, "the old Pods to be gone", func() (bool, error) {
		var pods corev1.PodList
		err := b.k8s.List(ctx, &pods)
		return !slices.ContainsFunc(pods.Items, func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil }), err
	})
}
