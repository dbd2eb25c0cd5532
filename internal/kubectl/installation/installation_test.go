package installation

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

// With watchNamespaces the chart says that there is no control plane of Argo CD to read, and the manager reads none.
func TestThePluginReadsTheSameNamespacesAsTheManager(t *testing.T) {
	for name, tc := range map[string]struct {
		argument string
		want     int
	}{
		"the default of the manager": {"--watch-namespaces=shop", 1},
		"none":                       {"--argocd-namespaces=", 0},
		"two":                        {"--argocd-namespaces=argocd,platform", 2},
	} {
		t.Run(name, func(t *testing.T) {
			deployment := &appsv1.Deployment{}
			deployment.Spec.Template.Spec.Containers = []corev1.Container{{Args: []string{tc.argument}}}
			if got := managerOf(deployment).GitOps().ArgoCDNamespaces; len(got) != tc.want {
				t.Errorf("it looks for control planes in %q, want %d", got, tc.want)
			}
		})
	}
}
