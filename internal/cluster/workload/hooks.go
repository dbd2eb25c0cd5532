package workload

import (
	"context"
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/core/helm"
)

// A hook of Helm may be waiting for the restart that waits for Helm.
// +kubebuilder:rbac:groups=batch,resources=jobs,verbs=list

// unfinishedTasks selects the Pods that run to completion and have not done so yet.
var unfinishedTasks = fields.ParseSelectorOrDie("spec.restartPolicy!=Always,status.phase!=Succeeded,status.phase!=Failed")

// Hooks lists the unfinished hooks of Helm in a namespace. A forbidden list counts as empty.
func (c *Client) Hooks(ctx context.Context, namespace string) (hooks []helm.Hook, err error) {
	var jobs batchv1.JobList
	if err := c.Live.List(ctx, &jobs, client.InNamespace(namespace)); err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list the Jobs of namespace %s: %w", namespace, err)
	}
	var pods corev1.PodList
	err = c.Live.List(ctx, &pods, client.InNamespace(namespace), client.MatchingFieldsSelector{Selector: unfinishedTasks})
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, fmt.Errorf("list the Pods of hooks in namespace %s: %w", namespace, err)
	}
	for i := range jobs.Items {
		job := &jobs.Items[i]
		if hook, is := helm.HookOf(job, &job.Spec.Template.Spec); is && !slices.ContainsFunc(job.Status.Conditions, endsJob) {
			hooks = append(hooks, hook)
		}
	}
	for i := range pods.Items {
		if hook, is := helm.HookOf(&pods.Items[i], &pods.Items[i].Spec); is {
			hooks = append(hooks, hook)
		}
	}
	return hooks, nil
}

func endsJob(condition batchv1.JobCondition) bool {
	return (condition.Type == batchv1.JobComplete || condition.Type == batchv1.JobFailed) && condition.Status == corev1.ConditionTrue
}
