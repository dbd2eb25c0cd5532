package policywarning

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	logf "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// InCluster returns the warnings for a valid policy. A failed read costs some warnings and never refuses the policy.
func InCluster(ctx context.Context, resolver *facts.Resolver, checked v1alpha1.Policy, now time.Time, may CanReadFunc) []string {
	parsed, _ := policy.Parse(checked)
	parsed.WithoutSecrets = resolver.WithoutSecrets
	if parsed.Cluster && !resolver.ClusterWide() {
		return []string{"KICK is installed for some namespaces only (the chart value watchNamespaces), and ignores every " +
			"ClusterKickPolicy; create a KickPolicy in each namespace instead"}
	}
	state := clusterState{now: now, reserved: checked.GetNamespace() == resolver.OwnNamespace}
	namespaces, err := resolver.NamespacesOf(ctx, checked)
	if err == nil && len(namespaces) == 0 {
		return append(FromSpec(checked.Terms(), parsed, state.now), policy.NoNamespaceSelected.Message)
	}
	listing := *resolver
	listing.Workloads = withArgoRolloutsFor(ctx, resolver.Workloads, checked)
	var missed []string
	for i := 0; i < len(namespaces) && err == nil; i++ {
		var workloads []*workload.Workload
		workloads, err = state.add(ctx, &listing, namespaces[i], parsed)
		missed = append(missed, unmanagedTemplateUsers(ctx, resolver, parsed, workloads)...)
	}
	if state.workloadsListed = err == nil; err != nil {
		logf.FromContext(ctx).Error(err, "cannot read the workloads of a policy; accepting the policy without warnings about them")
	}
	warnings := append(collectWarnings(checked, parsed, state), warnCanariesWithoutProbe(ctx, &listing, parsed, namespaces, may)...)
	if len(missed) > 0 {
		warnings = append(warnings, "spec.discovery.workloadSelector: KICK never restarts a Deployment that only provides the Pod "+
			"template for another workload, and no policy manages that other workload; select "+textutil.JoinShort(missed))
	}
	return warnings
}

// add adds the workloads of a namespace, and returns them. A cluster policy is meant to overlap, so it is warned only of overrides.
func (s *clusterState) add(
	ctx context.Context, resolver *facts.Resolver, namespace string, checked policy.Policy,
) ([]*workload.Workload, error) {
	policies, err := resolver.Policies(ctx, namespace)
	if err != nil {
		return nil, err
	}
	policies = slices.DeleteFunc(policies, func(other policy.Policy) bool { return other.Name == checked.Name })
	if !checked.Cluster {
		s.policies = policies
	}
	workloads, err := resolver.Workloads.InNamespace(ctx, namespace)
	s.overrides = append(s.overrides, warnOverriddenSettings(checked, policies, workloads, s.now)...)
	if checked.RestrictOnly {
		return nil, err
	}
	for _, w := range workloads {
		s.workloads = append(s.workloads, nearbyWorkload{SelectorCandidate: w.Candidate(), policyWorkload: w.ForPolicy()})
	}
	return workloads, err
}

// warnOverriddenSettings warns of the settings that a policy loses to other policies of a namespace, and of those that they lose to it.
func warnOverriddenSettings(own policy.Policy, others []policy.Policy, workloads []*workload.Workload, now time.Time) (warnings []string) {
	unselected := func(w *workload.Workload) bool { return !own.SelectsWorkload(w.ForPolicy()) }
	selected := slices.DeleteFunc(slices.Clone(workloads), unselected)
	for _, other := range others {
		i := slices.IndexFunc(selected, func(w *workload.Workload) bool { return other.SelectsWorkload(w.ForPolicy()) })
		if i < 0 {
			continue
		}
		name := other.DisplayName()
		shared := selected[i].ForPolicy()
		if own.Cluster && !other.Cluster {
			name += " in namespace " + selected[i].Key.Namespace
		}
		for _, overridden := range other.Overrides(own, shared, now) {
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s has no effect on workloads that %s also selects, unless you set it in "+
				"that policy too",
				overridden.Field, overridden.Value, name))
		}
		for _, overridden := range own.Overrides(other, shared, now) {
			value := "the default"
			if overridden.Field == "guard" {
				value = strings.Replace(string(cmp.Or(own.Guard, v1alpha1.GuardEnforce)), "Enforce", "Enforce, the default,", 1)
			}
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s overrides %s of %s; to keep %[3]s, set it in this policy too",
				overridden.Field, value, overridden.Value, name))
		}
	}
	return warnings
}
