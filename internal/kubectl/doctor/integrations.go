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
	"github.com/kick-dev/kick/internal/core/feature"
	"github.com/kick-dev/kick/internal/core/words"
)

// checkIntegrations looks for the CRDs and permissions that policies ask for. It says nothing in a cluster that uses none of them.
func checkIntegrations(ctx context.Context, e *examination) {
	stored, err := e.policies(ctx)
	if err != nil {
		return // The check of the policies says why.
	}
	for _, f := range feature.All {
		asking := slices.DeleteFunc(slices.Clone(stored), func(p v1alpha1.Policy) bool {
			return !f.Asked(&p.Terms().Discovery) || !e.watches(p.GetNamespace())
		})
		served, err := e.serves(f.Resource)
		if len(asking) > 0 && !e.failed(err, "the CRDs of "+f.Name) {
			checkFeature(ctx, e, f, asking, served)
		}
		if served && f == feature.SecretsStoreCSI && len(asking) > 0 {
			checkRotation(ctx, e)
		}
		if served && f == feature.ArgoRollouts {
			checkRolloutsSeen(ctx, e)
			hintAtRollouts(ctx, e, asking)
		}
	}
}

// serves reports whether the API server serves a resource. The group alone would not do: Argo CD and Argo Rollouts share theirs.
func (e *examination) serves(resource schema.GroupVersionResource) (bool, error) {
	list, err := e.Discovery.ServerResourcesForGroupVersion(resource.GroupVersion().String())
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	return err == nil && slices.ContainsFunc(list.APIResources, func(r metav1.APIResource) bool { return r.Name == resource.Resource }), err
}

func checkFeature(ctx context.Context, e *examination, f *feature.Feature, asking []v1alpha1.Policy, served bool) {
	names := make([]string, len(asking))
	for i := range asking {
		names[i] = nameOf(asking[i])
	}
	askedBy := f.Name + ", required by " + words.Some(names)
	switch {
	case !served:
		e.found(Problem, f.HowToInstall(), "%s: the CRD %s is not installed", askedBy, f.Resource.GroupResource())
	case e.grants(ctx, permissionsOf(metav1.NamespaceAll, f.Rules...), askedBy+": ", f.HowToGrant()):
		e.ok("%s: the CRD is installed, and KICK has the permissions it needs", askedBy)
	}
}

// checkRolloutsSeen matters even if no policy asks for Rollouts.
func checkRolloutsSeen(ctx context.Context, e *examination) {
	rollouts := feature.ArgoRollouts.Resource
	e.grants(ctx, permissionsOf(metav1.NamespaceAll, rbacv1.PolicyRule{
		APIGroups: []string{rollouts.Group}, Resources: []string{rollouts.Resource}, Verbs: []string{"get", "list", "watch"},
	}), "KICK cannot tell which Deployments an Argo Rollout references with workloadRef: ", rolesRemedy)
}

// hintAtRollouts names the Rollouts that no policy in their reach asks for. That may be meant, so it is no warning.
func hintAtRollouts(ctx context.Context, e *examination, asking []v1alpha1.Policy) {
	var left []string
	for _, namespace := range e.namespaces() {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(v1alpha1.ArgoRollout.GroupVersion().WithKind(string(v1alpha1.ArgoRollout) + "List"))
		if err := e.Client.List(ctx, list, client.InNamespace(namespace)); e.failed(err, "the Argo Rollouts") {
			return
		}
		for i := range list.Items {
			rollout := &list.Items[i]
			reaches := func(p v1alpha1.Policy) bool {
				return p.GetNamespace() == "" || p.GetNamespace() == rollout.GetNamespace()
			}
			if !slices.ContainsFunc(asking, reaches) {
				left = append(left, rollout.GetNamespace()+"/"+rollout.GetName())
			}
		}
	}
	if f := feature.ArgoRollouts; len(left) > 0 {
		e.found(OK, "if KICK should restart them, add Rollout to "+f.Field+" of a policy, and "+f.HowToGrant(),
			"KICK does not restart these Argo Rollouts, because no policy includes their kind: %s", words.Some(left))
	}
}
