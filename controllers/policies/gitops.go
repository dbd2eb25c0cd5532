package policies

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
)

// Tools knows which GitOps tools are installed.
type Tools interface {
	Presence(context.Context, v1alpha1.GitOpsProvider) gitops.Presence
}

// RequestedProviders returns the GitOps tools that any policy names.
func (r *Controller) RequestedProviders(ctx context.Context) ([]v1alpha1.GitOpsProvider, error) {
	stored, err := r.Resolver.ListPolicies(ctx, metav1.NamespaceAll)
	providers := sets.New[v1alpha1.GitOpsProvider]()
	for _, p := range stored {
		if r.namesProvider(p) {
			providers.Insert(facts.Parsed(p).Provider)
		}
	}
	return sets.List(providers), err
}

// EnqueueGitOpsPolicies queues every policy that names a GitOps tool.
func (r *Controller) EnqueueGitOpsPolicies(ctx context.Context) { r.enqueueIf(ctx, r.namesProvider) }

func (r *Controller) namesProvider(p v1alpha1.Policy) bool {
	return facts.Parsed(p).Provider != v1alpha1.ProviderNone && p.GetNamespace() != r.Resolver.OwnNamespace
}

// providerMissing reports whether a policy names a GitOps tool that is not installed. No restart of the policy can run then.
func (r *Controller) providerMissing(ctx context.Context, p policy.Policy) bool {
	named := p.Provider == v1alpha1.ProviderArgoCD || p.Provider == v1alpha1.ProviderFlux
	return named && r.Tools.Presence(ctx, p.Provider) == gitops.Absent
}
