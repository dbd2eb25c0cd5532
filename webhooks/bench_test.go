package webhooks

import (
	"context"
	"fmt"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func BenchmarkJudge(b *testing.B) {
	facts := directRestart(func(*workloadUpdate) {})
	for b.Loop() {
		checkUpdate(facts)
	}
}

// Everything in a call except the transport and the cache: decoding, the check, and the response to `kubectl rollout restart`.
func BenchmarkTheGuard(b *testing.B) {
	cached := interceptor.Funcs{List: func(_ context.Context, _ client.WithWatch, list client.ObjectList, _ ...client.ListOption) error {
		if policies, ok := list.(*v1alpha1.KickPolicyList); ok {
			policies.Items = []v1alpha1.KickPolicy{*managingPolicy()}
		}
		return nil
	}}
	now := noon.Format(time.RFC3339)
	g := newGuard(b, cached)
	request := update(b, withContainers(deploymentWithStamp(nil)), withContainers(deploymentWithStamp(&now)))
	for b.Loop() {
		g.Handle(b.Context(), request)
	}
}

// withContainers adds fields that the webhook does not read.
func withContainers(deployment *appsv1.Deployment) *appsv1.Deployment {
	container := corev1.Container{Image: "registry.example/web:1"}
	for i := range 20 {
		container.Env = append(container.Env, corev1.EnvVar{Name: fmt.Sprintf("SETTING_%d", i), Value: "on"})
	}
	for _, container.Name = range []string{"web", "proxy", "logs"} {
		deployment.Spec.Template.Spec.Containers = append(deployment.Spec.Template.Spec.Containers, container)
	}
	return deployment
}
