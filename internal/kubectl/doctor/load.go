package doctor

import (
	"context"
	"fmt"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// checkProgress shows how far the background checks have come, if the leader has reported on them in the last minute.
func checkProgress(ctx context.Context, c *checker) {
	lease := &coordinationv1.Lease{}
	err := c.Client.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: v1alpha1.ProgressLease}, lease)
	if at := lease.Spec.RenewTime; err == nil && at != nil && c.Now().Sub(at.Time) < time.Minute { // checkLeader reports an error.
		c.ok("%s background checks of Secrets, ConfigMaps and workloads are done; KICK handles new changes first",
			lease.Annotations[v1alpha1.ProgressAnnotation])
	}
}

// checkMemory warns of a replica that ran out of memory, or uses more than four fifths of its limit.
func checkMemory(ctx context.Context, c *checker) {
	var pods corev1.PodList
	if c.manager == nil || c.reportError(c.Client.List(ctx, &pods, client.InNamespace(c.Namespace),
		client.MatchingLabels(c.manager.Deployment.Spec.Template.Labels)), "KICK's Pods") {
		return
	}
	for _, pod := range pods.Items {
		manager := managerContainer(&pod.Spec)
		limit := manager.Resources.Limits.Memory().Value() >> 20
		fix := fmt.Sprintf("set the chart value resources.limits.memory to %dMi", 2*limit)
		if limit == 0 {
			fix = "raise the chart value resources.requests.memory: the Pod has no memory limit, so its node ran out of memory"
		}
		for _, status := range pod.Status.ContainerStatuses {
			if last := status.LastTerminationState.Terminated; status.Name == manager.Name && last != nil && last.Reason == "OOMKilled" {
				c.report(Warning, fix, "%s was OOMKilled at %s; container restarts: %d", pod.Name,
					last.FinishedAt.UTC().Format(time.RFC3339), status.RestartCount)
			}
		}
		if used := memoryUsage(ctx, c, &pod) >> 20; limit > 0 && used > limit*4/5 {
			c.report(Warning, fix, "%s uses %d MiB of its %d MiB memory limit", pod.Name, used, limit)
		}
	}
}

// managerContainer is the manager's container. A service mesh may put its sidecar first.
func managerContainer(pod *corev1.PodSpec) corev1.Container {
	return pod.Containers[max(0, slices.IndexFunc(pod.Containers, func(c corev1.Container) bool { return c.Name == "manager" }))]
}

// memoryUsage is the working set of the manager in bytes. It is zero if the Metrics API, which is optional, does not answer.
func memoryUsage(ctx context.Context, c *checker, pod *corev1.Pod) int64 {
	metrics := &unstructured.Unstructured{}
	metrics.SetGroupVersionKind(schema.GroupVersionKind{Group: "metrics.k8s.io", Version: "v1beta1", Kind: "PodMetrics"})
	_ = c.Client.Get(ctx, client.ObjectKeyFromObject(pod), metrics)
	containers, _, _ := unstructured.NestedSlice(metrics.Object, "containers")
	for _, container := range containers {
		if fields, _ := container.(map[string]any); fields["name"] == managerContainer(&pod.Spec).Name {
			text, _, _ := unstructured.NestedString(fields, "usage", "memory")
			used, _ := resource.ParseQuantity(text)
			return used.Value()
		}
	}
	return 0
}
