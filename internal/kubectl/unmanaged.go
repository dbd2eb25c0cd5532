package kubectl

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/kick-dev/kick/internal/kubectl/migrate"
)

// unmanaged are the kinds of workloads that Reloader restarts and KICK does not, with the place of their Pod templates.
var unmanaged = []struct {
	schema.GroupVersionKind
	template []string
}{
	{schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "CronJob"}, []string{"spec", "jobTemplate", "spec", "template"}},
	{schema.GroupVersionKind{Group: "batch", Version: "v1", Kind: "Job"}, []string{"spec", "template"}},
	{schema.GroupVersionKind{Group: "argoproj.io", Version: "v1alpha1", Kind: "Rollout"}, []string{"spec", "template"}},
	{schema.GroupVersionKind{Group: "apps.openshift.io", Version: "v1", Kind: "DeploymentConfig"}, []string{"spec", "template"}},
}

// unmanagedWorkloads lists the workloads of the kinds that KICK does not restart.
func (s *session) unmanagedWorkloads(ctx context.Context, everywhere bool) ([]migrate.Workload, error) {
	var workloads []migrate.Workload
	for _, kind := range unmanaged {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
		if err := s.listIfAllowed(ctx, kind.Kind+"s", list, s.in(everywhere)); err != nil {
			return nil, err
		}
		for i := range list.Items {
			found, err := unmanagedWorkload(&list.Items[i], kind.template)
			if err != nil {
				return nil, err
			}
			workloads = append(workloads, found)
		}
	}
	return workloads, nil
}

func unmanagedWorkload(object *unstructured.Unstructured, path []string) (migrate.Workload, error) {
	found := migrate.Workload{
		Namespace: object.GetNamespace(), Kind: object.GetKind(), Name: object.GetName(), Annotations: object.GetAnnotations(),
	}
	if owner := metav1.GetControllerOfNoCopy(object); owner != nil && owner.Kind == "CronJob" {
		// Report a Job under its CronJob, whose name people know.
		found.Kind, found.Name = owner.Kind, owner.Name
	}
	template, _, err := unstructured.NestedMap(object.Object, path...)
	if err != nil {
		return found, fmt.Errorf("read the Pod template of %s in namespace %s: %w", found, found.Namespace, err)
	}
	var parsed corev1.PodTemplateSpec
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(template, &parsed); err != nil {
		return found, fmt.Errorf("read the Pod template of %s in namespace %s: %w", found, found.Namespace, err)
	}
	found.TemplateAnnotations, found.Consumes = parsed.Annotations, migrate.Consumed(&parsed.Spec)
	return found, nil
}
