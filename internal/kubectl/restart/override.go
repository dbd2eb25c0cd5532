package restart

import (
	"context"
	"fmt"
	"slices"

	authorizationv1 "k8s.io/api/authorization/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/requestview"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// useClusterOverride reports whether a policy requires the permission to override cluster policies, and the user has that permission.
// forbidden is true if the user may not read all policies, one of which may require it. Without the permission, an override still bypasses
// the other policies.
func useClusterOverride(ctx context.Context, s *session.Session, override, forbidden bool, policies []policy.Policy) (bool, error) {
	needed := forbidden || slices.ContainsFunc(policies, func(p policy.Policy) bool { return p.NeedsClusterOverride })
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

func blockedByClusterPolicy(r *v1alpha1.KickRequest) bool {
	return requestview.BlockingClusterPolicy(r.Status.Gate) != ""
}

// useClusterOverrideForCanary reports whether releasing the followers of a canary needs the override of cluster policies. It fails if the
// user lacks that permission. If the user sees no follower, it checks the policies that have shared sources.
func useClusterOverrideForCanary(ctx context.Context, s *session.Session, followers []*v1alpha1.KickRequest) (bool, error) {
	noFollowers := len(followers) == 0
	if !noFollowers && !slices.ContainsFunc(followers, blockedByClusterPolicy) {
		return false, nil
	}
	policies, policiesForbidden, err := s.ReadablePolicies(ctx)
	if err != nil {
		return false, err
	}
	policies = slices.DeleteFunc(policies, func(p policy.Policy) bool {
		blocks := func(r *v1alpha1.KickRequest) bool { return slices.Contains(r.Status.Gate.Policies, p.Reference()) }
		mayBlockOtherNamespaces := noFollowers && len(p.SharedSources) > 0
		requiresCanary := mayBlockOtherNamespaces || slices.ContainsFunc(followers, blocks)
		return !p.NeedsClusterOverride || !requiresCanary
	})
	allowed, err := useClusterOverride(ctx, s, true, policiesForbidden, policies)
	if err == nil && !allowed && len(policies) > 0 {
		err = fmt.Errorf("%s requires the canary and sets overrideRight: Cluster, so you need the permission to override "+
			"clusterkickpolicies, which only a ClusterRoleBinding grants", policies[0].DisplayName())
	}
	return allowed, err
}

// maxInspected limits the workloads whose checks delay an override, which may be for an emergency.
const maxInspected = 20

// warnOfPrice names what an override bypasses besides the windows. A failed read never stops the override.
func warnOfPrice(ctx context.Context, s *session.Session, targets []*workload.Workload) {
	for _, target := range targets[:min(len(targets), maxInspected)] {
		var report explain.Report
		inspector, err := inspect.New(ctx, s.Cluster, target.Key.Namespace)
		if err == nil {
			report, err = inspector.Report(ctx, target)
		}
		if err != nil {
			report.OverridePrice = advice.Say("cannot tell what the override bypasses: " + err.Error())
		}
		for _, line := range report.OverridePrice {
			s.PrintErrLine("Warning: %s in namespace %s: %s", target.Key.ID(), target.Key.Namespace, line.Text)
		}
	}
	if more := len(targets) - maxInspected; more > 0 {
		s.PrintErrLine("Warning: for %s, this command has not checked what the override bypasses",
			textutil.Plural(more, "more workload", "more workloads"))
	}
}
