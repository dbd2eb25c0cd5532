package policies

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/controllers/queue"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

type rule = queue.Rule[types.NamespacedName]

// Loop describes the controller and its watches.
func (r *Controller) Loop() queue.Loop[types.NamespacedName] {
	return queue.Loop[types.NamespacedName]{
		Name: "kickpolicy", Workers: workers, Reconciler: queue.RetryConflicts(r.Unfinished.Track(r.reconcile)), Enqueuer: &r.Enqueuer,
		Namespace: func(name types.NamespacedName) string { return name.Namespace },
		LogValues: func(name types.NamespacedName) []any { return []any{"policy", name.String()} },
		Watches: slices.Concat(
			rule{Keys: r.selfAndAffectedPolicies, UpdateFilter: queue.SpecOrLabelsChanged}.On(r.Resolver.PolicyObjects()...),
			rule{Keys: r.affectedPolicies, UpdateFilter: queue.SpecOrMetadataChanged, SkipInitial: true}.On(source.Objects()...),
			rule{Keys: r.affectedPolicies, UpdateFilter: workload.PolicyInputChanged, SkipInitial: true}.On(workload.Objects()...),
		),
	}
}

// selfAndAffectedPolicies names the policies whose status may depend on a policy or a namespace.
func (r *Controller) selfAndAffectedPolicies(ctx context.Context, object client.Object) ([]types.NamespacedName, error) {
	names, err := r.affectedPolicies(ctx, object)
	if _, ok := object.(v1alpha1.Policy); ok { // A deleted policy is no longer listed.
		names = append(names, client.ObjectKeyFromObject(object))
	}
	return names, err
}

func (r *Controller) affectedPolicies(ctx context.Context, object client.Object) ([]types.NamespacedName, error) {
	stored, err := r.Resolver.ListPolicies(ctx, facts.AffectedNamespace(object))
	names := make([]types.NamespacedName, len(stored))
	for i, p := range stored {
		names[i] = client.ObjectKeyFromObject(p)
	}
	return names, err
}

// enqueueIf queues the policies that are affected by an external change, such as the installation of a tool.
func (r *Controller) enqueueIf(ctx context.Context, affected func(v1alpha1.Policy) bool) {
	stored, err := r.Resolver.ListPolicies(ctx, metav1.NamespaceAll)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "find the policies that depend on an integration")
	}
	for _, p := range stored {
		if affected(p) {
			r.Enqueue(client.ObjectKeyFromObject(p))
		}
	}
}
