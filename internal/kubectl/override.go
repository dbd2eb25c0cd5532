package kubectl

import (
	"context"
	"fmt"
	"slices"

	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
)

// overridesCluster reports whether a policy needs the override of cluster policies, and the user has that permission. An unseen policy
// may need it. Without the permission an override still bypasses the other policies.
func (s *session) overridesCluster(ctx context.Context, override, unseen bool, policies []policy.Policy) (bool, error) {
	needed := unseen || slices.ContainsFunc(policies, func(p policy.Policy) bool { return p.NeedsClusterOverride })
	if !override || !needed {
		return false, nil
	}
	review := &authorizationv1.SelfSubjectAccessReview{}
	review.Spec.ResourceAttributes = &authorizationv1.ResourceAttributes{
		Group: v1alpha1.GroupVersion.Group, Resource: "clusterkickpolicies", Verb: "override",
	}
	if err := s.Client.Create(ctx, review); err != nil {
		return false, fmt.Errorf("ask whether you may override cluster policies: %w", err)
	}
	return review.Status.Allowed, nil
}

// overridesCanary reports whether the followers of a canary need the override of cluster policies. It fails without that permission.
// If the user sees no follower, the policies with shared sources count.
func (s *session) overridesCanary(ctx context.Context, followers []*v1alpha1.KickRequest) (bool, error) {
	unseen := len(followers) == 0
	if !unseen && !slices.ContainsFunc(followers, func(r *v1alpha1.KickRequest) bool { return clusterHolder(r.Status.Gate) != "" }) {
		return false, nil
	}
	policies, policiesUnseen, err := s.readablePolicies(ctx)
	if err != nil {
		return false, err
	}
	policies = slices.DeleteFunc(policies, func(p policy.Policy) bool {
		holds := func(r *v1alpha1.KickRequest) bool { return slices.Contains(r.Status.Gate.Policies, p.Reference()) }
		holdsUnseen := unseen && len(p.SharedSources) > 0
		asks := holdsUnseen || slices.ContainsFunc(followers, holds)
		return !p.NeedsClusterOverride || !asks
	})
	may, err := s.overridesCluster(ctx, true, policiesUnseen, policies)
	if err == nil && !may && len(policies) > 0 {
		err = fmt.Errorf("%s requires the canary and sets overrideRight: Cluster, so you need the permission to override "+
			"clusterkickpolicies, which only a ClusterRoleBinding grants", policies[0].Title())
	}
	return may, err
}
