package policies

import (
	"context"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Tools knows which GitOps tools are installed.
type Tools interface {
	Presence(context.Context, v1alpha1.GitOpsProvider) gitops.Presence
}

// WantedProviders returns the GitOps tools that any policy names.
func (r *Controller) WantedProviders(ctx context.Context) ([]v1alpha1.GitOpsProvider, error) {
	providers, err := r.providersByPolicy(ctx)
	return slices.Compact(slices.Sorted(maps.Values(providers))), err
}

// WakeGitOpsPolicies queues every policy that names a GitOps tool.
func (r *Controller) WakeGitOpsPolicies(ctx context.Context) {
	providers, err := r.providersByPolicy(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "find the policies that ask a GitOps tool")
	}
	r.Wake(slices.Collect(maps.Keys(providers))...)
}

func (r *Controller) providersByPolicy(ctx context.Context) (map[types.NamespacedName]v1alpha1.GitOpsProvider, error) {
	stored, err := r.Scopes.Stored(ctx, metav1.NamespaceAll)
	providers := map[types.NamespacedName]v1alpha1.GitOpsProvider{}
	for _, p := range stored {
		if parsed := facts.Parsed(p); parsed.Provider != v1alpha1.ProviderNone && p.GetNamespace() != r.Scopes.Reserved {
			providers[client.ObjectKeyFromObject(p)] = parsed.Provider
		}
	}
	return providers, err
}

// lacksProvider reports whether a policy names a tool that is not installed. None of its restarts can run then.
func (r *Controller) lacksProvider(ctx context.Context, p policy.Policy) bool {
	named := p.Provider == v1alpha1.ProviderArgoCD || p.Provider == v1alpha1.ProviderFlux
	return named && r.Tools.Presence(ctx, p.Provider) == gitops.Absent
}
