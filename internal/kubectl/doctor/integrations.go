package doctor

import (
	"context"
	"slices"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/integration"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// checkIntegrations checks the CRDs and permissions of the integrations that policies enable. It reports nothing in a cluster that uses no
// integration.
func checkIntegrations(ctx context.Context, c *checker) {
	stored, err := c.policies(ctx)
	if err != nil {
		return // The check of the policies says why.
	}
	for _, f := range integration.All {
		requiringPolicies := slices.DeleteFunc(slices.Clone(stored), func(p v1alpha1.Policy) bool {
			return !f.RequestedBy(&p.Terms().Discovery) || !c.watches(p.GetNamespace())
		})
		served, err := c.serves(f.Resource)
		if len(requiringPolicies) > 0 && !c.reportError(err, "the CRDs of "+f.Name) {
			checkIntegration(ctx, c, f, requiringPolicies, served)
		}
		if served && f == integration.SecretsStoreCSI && len(requiringPolicies) > 0 {
			checkRotation(ctx, c)
		}
		if served && f == integration.ArgoRollouts {
			checkArgoRolloutPermissions(ctx, c)
			reportUnmanagedArgoRollouts(ctx, c, requiringPolicies)
		}
	}
}

// serves reports whether the API server serves a resource. Checking the API group is not enough: Argo CD and Argo Rollouts share a group.
func (c *checker) serves(resource schema.GroupVersionResource) (bool, error) {
	list, err := c.Discovery.ServerResourcesForGroupVersion(resource.GroupVersion().String())
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil && slices.ContainsFunc(list.APIResources, func(r metav1.APIResource) bool { return r.Name == resource.Resource }), err
}

func checkIntegration(ctx context.Context, c *checker, f *integration.Integration, requiringPolicies []v1alpha1.Policy, served bool) {
	names := make([]string, len(requiringPolicies))
	for i := range requiringPolicies {
		names[i] = nameOf(requiringPolicies[i])
	}
	requiredBy := f.Name + ", required by " + textutil.JoinShort(names)
	switch {
	case !served:
		c.report(Problem, f.InstallHint(), "%s: the CRD %s is not installed", requiredBy, f.Resource.GroupResource())
	case c.checkGranted(ctx, permissionsOf(metav1.NamespaceAll, f.Rules...), requiredBy+": ", f.PermissionHint()):
		c.ok("%s: the CRD is installed, and KICK has the permissions it needs", requiredBy)
	}
}

// checkArgoRolloutPermissions checks that KICK may read Argo Rollouts. KICK needs that even if no policy includes their kind.
func checkArgoRolloutPermissions(ctx context.Context, c *checker) {
	argoRollouts := integration.ArgoRollouts.Resource
	c.checkGranted(ctx, permissionsOf(metav1.NamespaceAll, rbacv1.PolicyRule{
		APIGroups: []string{argoRollouts.Group}, Resources: []string{argoRollouts.Resource}, Verbs: []string{"get", "list", "watch"},
	}), "KICK cannot tell which Deployments an Argo Rollout references with workloadRef: ", rolesFix)
}

// reportUnmanagedArgoRollouts names the Argo Rollouts whose kind no policy for their namespace includes. That may be intended, so it is not
// a warning.
func reportUnmanagedArgoRollouts(ctx context.Context, c *checker, requiringPolicies []v1alpha1.Policy) {
	var unmanaged []string
	namespaces := c.namespaces()
	if c.Scope != "" {
		namespaces = []string{c.Scope}
	}
	for _, namespace := range namespaces {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(v1alpha1.ArgoRollout.GroupVersion().WithKind(string(v1alpha1.ArgoRollout) + "List"))
		if err := c.Client.List(ctx, list, client.InNamespace(namespace)); c.reportError(err, "the Argo Rollouts") {
			return
		}
		for i := range list.Items {
			argoRollout := &list.Items[i]
			inScope := func(p v1alpha1.Policy) bool {
				return p.GetNamespace() == "" || p.GetNamespace() == argoRollout.GetNamespace()
			}
			if !slices.ContainsFunc(requiringPolicies, inScope) {
				unmanaged = append(unmanaged, argoRollout.GetNamespace()+"/"+argoRollout.GetName())
			}
		}
	}
	if f := integration.ArgoRollouts; len(unmanaged) > 0 {
		c.report(OK, "if KICK should restart them, add Rollout to "+f.PolicyField+" of a policy, and "+f.PermissionHint(),
			"KICK does not restart these Argo Rollouts, because no policy includes their kind: %s", textutil.JoinShort(unmanaged))
	}
}
