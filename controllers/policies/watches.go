package policies

import (
	"context"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

type rule = queue.Rule[types.NamespacedName]

// Loop describes the controller and its watches.
func (r *Controller) Loop() queue.Loop[types.NamespacedName] {
	counted := append(workload.Objects(), source.Objects()...)
	return queue.Loop[types.NamespacedName]{
		Name: "kickpolicy", Reconciler: queue.RetryRaces(r.reconcile), Waker: &r.Waker,
		LogValues: func(name types.NamespacedName) []any { return []any{"policy", name.String()} },
		Watches: slices.Concat(
			rule{Keys: r.withSiblings, Matters: queue.Respecified}.On(&v1alpha1.KickPolicy{}),
			rule{Keys: r.inNamespaceOf, Matters: queue.Respecified, SkipInitial: true}.On(counted...),
		),
	}
}

// withSiblings names a policy and the policies that may share workloads with it.
func (r *Controller) withSiblings(ctx context.Context, object client.Object) ([]types.NamespacedName, error) {
	names, err := r.inNamespaceOf(ctx, object)
	return append(names, client.ObjectKeyFromObject(object)), err
}

func (r *Controller) inNamespaceOf(ctx context.Context, object client.Object) ([]types.NamespacedName, error) {
	var list v1alpha1.KickPolicyList
	err := r.Client.List(ctx, &list, client.InNamespace(object.GetNamespace()))
	names := make([]types.NamespacedName, len(list.Items))
	for i := range list.Items {
		names[i] = client.ObjectKeyFromObject(&list.Items[i])
	}
	return names, err
}
