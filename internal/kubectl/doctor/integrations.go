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

// checkIntegrations looks for the CRDs and permissions that policies ask for. It says nothing in a cluster that uses none of them.
func checkIntegrations(ctx context.Context, e *checker) {
	stored, err := e.policies(ctx)
	if err != nil {
		return // The check of the policies says why.
	}
	for _, f := range integration.All {
		requiringPolicies := slices.DeleteFunc(slices.Clone(stored), func(p v1alpha1.Policy) bool {
			return !f.RequestedBy(&p.Terms().Discovery) || !e.watches(p.GetNamespace())
		})
		served, err := e.serves(f.Resource)
		if len(requiringPolicies) > 0 && !e.reportError(err, "the CRDs of "+f.Name) {
			checkIntegration(ctx, e, f, requiringPolicies, served)
		}
		if served && f == integration.SecretsStoreCSI && len(requiringPolicies) > 0 {
			checkRotation(ctx, e)
		}
		if served && f == integration.ArgoRollouts {
			checkArgoRolloutPermissions(ctx, e)
			reportUnmanagedArgoRollouts(ctx, e, requiringPolicies)
		}
	}
}

// serves reports whether the API server serves a resource. The group alone would not do: Argo CD and Argo Rollouts share theirs.
func (e *checker) serves(resource schema.GroupVersionResource) (bool, error) {
	list, err := e.Discovery.ServerResourcesForGroupVersion(resource.GroupVersion().String())
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil && slices.ContainsFunc(list.APIResources, func(r metav1.APIResource) bool { return r.Name == resource.Resource }), err
}

func checkIntegration(ctx context.Context, e *checker, f *integration.Integration, requiringPolicies []v1alpha1.Policy, served bool) {
	names := make([]string, len(requiringPolicies))
	for i := range requiringPolicies {
		names[i] = nameOf(requiringPolicies[i])
	}
	requiredBy := f.Name + ", required by " + textutil.JoinShort(names)
	switch {
	case !served:
		e.report(Problem, f.InstallHint(), "%s: the CRD %s is not installed", requiredBy, f.Resource.GroupResource())
	case e.checkGranted(ctx, permissionsOf(metav1.NamespaceAll, f.Rules...), requiredBy+": ", f.PermissionHint()):
		e.ok("%s: the CRD is installed, and KICK has the permissions it needs", requiredBy)
	}
}

// checkArgoRolloutPermissions matters even if no policy asks for Rollouts.
func checkArgoRolloutPermissions(ctx context.Context, e *checker) {
	argoRollouts := integration.ArgoRollouts.Resource
	e.checkGranted(ctx, permissionsOf(metav1.NamespaceAll, rbacv1.PolicyRule{
		APIGroups: []string{argoRollouts.Group}, Resources: []string{argoRollouts.Resource}, Verbs: []string{"get", "list", "watch"},
	}), "KICK cannot tell which Deployments an Argo Rollout references with workloadRef: ", rolesFix)
}

// reportUnmanagedArgoRollouts names the Rollouts that no policy in their reach asks for. That may be meant, so it is no warning.
func reportUnmanagedArgoRollouts(ctx context.Context, e *checker, requiringPolicies []v1alpha1.Policy) {
	var left []string
	for _, namespace := range e.namespaces() {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(v1alpha1.ArgoRollout.GroupVersion().WithKind(string(v1alpha1.ArgoRollout) + "List"))
		if err := e.Client.List(ctx, list, client.InNamespace(namespace)); e.reportError(err, "the Argo Rollouts") {
			return
		}
		for i := range list.Items {
			argoRollout := &list.Items[i]
			inScope := func(p v1alpha1.Policy) bool {
				return p.GetNamespace() == "" || p.GetNamespace() == argoRollout.GetNamespace()
			}
			if !slices.ContainsFunc(requiringPolicies, inScope) {
				left = append(left, argoRollout.GetNamespace()+"/"+argoRollout.GetName())
			}
		}
	}
	if f := integration.ArgoRollouts; len(left) > 0 {
		e.report(OK, "if KICK should restart them, add Rollout to "+f.PolicyField+" of a policy, and "+f.PermissionHint(),
			"KICK does not restart these Argo Rollouts, because no policy includes their kind: %s", textutil.JoinShort(left))
	}
}
