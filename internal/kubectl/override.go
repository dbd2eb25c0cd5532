package kubectl

import (
	"context"
	"fmt"
	"slices"

	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// overridesCluster reports whether one of the policies needs the override of cluster policies, and the user has that right. Without
// the right an override still passes the other policies.
func (s *session) overridesCluster(ctx context.Context, override bool, policies []policy.Policy) (bool, error) {
	if !override || !slices.ContainsFunc(policies, func(p policy.Policy) bool { return p.NeedsClusterOverride }) {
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

// overridesCanary reports whether the followers of a canary need the override of cluster policies. It fails if the user lacks that right.
// If the user sees no follower, the policies with shared sources count.
func (s *session) overridesCanary(ctx context.Context, followers []*v1alpha1.KickRequest) (bool, error) {
	unseen := len(followers) == 0
	if !unseen && !slices.ContainsFunc(followers, func(r *v1alpha1.KickRequest) bool { return clusterHolder(r.Status.Gate) != "" }) {
		return false, nil
	}
	installed, _ := s.Manager(ctx) // A user who may not read KICK's Deployment may still proceed.
	policies, err := inspect.Scopes(s.Cluster, installed).Policies(ctx, s.Namespace)
	if err != nil {
		return false, err
	}
	policies = slices.DeleteFunc(policies, func(p policy.Policy) bool {
		holds := func(r *v1alpha1.KickRequest) bool { return slices.Contains(r.Status.Gate.Policies, p.Reference()) }
		holdsUnseen := unseen && len(p.SharedSources) > 0
		asks := holdsUnseen || slices.ContainsFunc(followers, holds)
		return !p.NeedsClusterOverride || !asks
	})
	may, err := s.overridesCluster(ctx, true, policies)
	if err == nil && !may && len(policies) > 0 {
		err = fmt.Errorf("%s asks for the canary and has overrideRight Cluster: you need the right to override clusterkickpolicies, "+
			"which only a ClusterRoleBinding gives", policies[0].Title())
	}
	return may, err
}
