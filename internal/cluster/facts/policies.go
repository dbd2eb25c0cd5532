package facts

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// +kubebuilder:rbac:groups=kick.dev,resources=clusterkickpolicies,verbs=get;list;watch
// +kubebuilder:rbac:groups="",resources=namespaces,verbs=get;list;watch

// ClusterWide reports whether KICK works in all namespaces. Otherwise it has no cluster-wide permissions, and no cluster policy applies.
func (r *Resolver) ClusterWide() bool { return r.WatchedNamespaces == nil }

// PolicyObjects returns an empty object of each kind that Policies reads, for watches.
func (r *Resolver) PolicyObjects() []client.Object {
	if !r.ClusterWide() {
		return []client.Object{&v1alpha1.KickPolicy{}}
	}
	return []client.Object{&v1alpha1.KickPolicy{}, &v1alpha1.ClusterKickPolicy{}, &corev1.Namespace{}}
}

// AffectedNamespace returns the namespace whose policies depend on one of the PolicyObjects, empty for all namespaces.
func AffectedNamespace(object client.Object) string {
	if _, is := object.(*corev1.Namespace); is {
		return object.GetName()
	}
	return object.GetNamespace()
}

// Policies returns the policies of both kinds that apply in a namespace, parsed.
func (r *Resolver) Policies(ctx context.Context, namespace string) ([]policy.Policy, error) {
	if namespace == r.OwnNamespace {
		return nil, nil
	}
	stored, err := r.ListPolicies(ctx, namespace)
	var own labels.Set
	if slices.ContainsFunc(stored, func(p v1alpha1.Policy) bool { return p.PolicyKind() == v1alpha1.KindClusterPolicy }) {
		own, err = r.namespaceLabels(ctx, namespace)
	}
	if err != nil {
		return nil, err
	}
	policies := make([]policy.Policy, 0, len(stored))
	withoutSecrets := r.RunsWithoutSecrets(stored)
	for _, object := range stored {
		if parsed := Parsed(object); !parsed.Cluster || parsed.SelectsNamespace(own) {
			parsed.WithoutSecrets = withoutSecrets
			parsed.InCanaryNamespace = parsed.HasCanaryNamespaces() && parsed.IsCanaryNamespace(own)
			policies = append(policies, parsed)
		}
	}
	return policies, nil
}

// RunsWithoutSecrets reports whether KICK runs without Secrets. The status of the policies tells a caller that cannot read KICK's flags.
func (r *Resolver) RunsWithoutSecrets(stored []v1alpha1.Policy) bool {
	if !r.SettingsUnknown {
		return r.WithoutSecrets
	}
	return slices.ContainsFunc(stored, func(p v1alpha1.Policy) bool {
		return meta.IsStatusConditionFalse(p.State().Conditions, v1alpha1.ConditionSecretsFollowed)
	})
}

// ListPolicies returns the KickPolicies of a namespace, or of all, and then every ClusterKickPolicy. They must not be modified.
func (r *Resolver) ListPolicies(ctx context.Context, namespace string) (stored []v1alpha1.Policy, err error) {
	var own v1alpha1.KickPolicyList
	if err := r.Cache.List(ctx, &own, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list the policies: %w", err)
	}
	for i := range own.Items {
		stored = append(stored, &own.Items[i])
	}
	if !r.ClusterWide() {
		return stored, nil
	}
	var cluster v1alpha1.ClusterKickPolicyList
	if err := r.Cache.List(ctx, &cluster, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list the cluster policies: %w", err)
	}
	for i := range cluster.Items {
		stored = append(stored, &cluster.Items[i])
	}
	return stored, nil
}

// PolicyNames returns the names by which trials refer to some policies.
func PolicyNames(stored []v1alpha1.Policy) (names []string) {
	for _, object := range stored {
		names = append(names, Parsed(object).Name)
	}
	return names
}

// NamespacesOf lists the namespaces of a policy in order: the one that a KickPolicy is in, or those that a ClusterKickPolicy selects.
func (r *Resolver) NamespacesOf(ctx context.Context, object v1alpha1.Policy) (names []string, err error) {
	parsed, _ := policy.Parse(object)
	switch {
	case !parsed.Cluster:
		return []string{object.GetNamespace()}, nil
	case !r.ClusterWide():
		return nil, nil
	}
	var list corev1.NamespaceList
	if err := r.Cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list the namespaces: %w", err)
	}
	for i := range list.Items {
		if namespace := &list.Items[i]; namespace.Name != r.OwnNamespace && parsed.SelectsNamespace(labels.Set(namespace.Labels)) {
			names = append(names, namespace.Name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// namespaceLabels asks the API server if the cache lacks the namespace. A freeze then applies to a new namespace from the first moment.
func (r *Resolver) namespaceLabels(ctx context.Context, name string) (labels.Set, error) {
	var namespace corev1.Namespace
	err := r.Cache.Get(ctx, client.ObjectKey{Name: name}, &namespace)
	if apierrors.IsNotFound(err) {
		err = r.Workloads.Live.Get(ctx, client.ObjectKey{Name: name}, &namespace)
	}
	if client.IgnoreNotFound(err) != nil {
		return nil, fmt.Errorf("get the labels of namespace %s: %w", name, err)
	}
	return namespace.Labels, nil
}
