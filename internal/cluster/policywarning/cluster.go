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

// InCluster returns all warnings for a valid policy, including the warnings that depend on workloads and other policies. A failed read
// only costs some warnings.
func InCluster(ctx context.Context, resolver *facts.Resolver, checked v1alpha1.Policy, now time.Time, canRead CanReadFunc) []string {
	parsed, _ := policy.Parse(checked)
	parsed.WithoutSecrets = resolver.WithoutSecrets
	if parsed.Cluster && !resolver.ClusterWide() {
		return []string{"KICK is installed for some namespaces only (the chart value watchNamespaces), and ignores every " +
			"ClusterKickPolicy; create a KickPolicy in each namespace instead"}
	}
	state := clusterState{now: now, inOwnNamespace: checked.GetNamespace() == resolver.OwnNamespace}
	namespaces, err := resolver.NamespacesOf(ctx, checked)
	if err == nil && len(namespaces) == 0 {
		return append(FromSpec(checked.Terms(), parsed, state.now), policy.NoNamespaceSelected.Message)
	}
	withArgoRollouts := *resolver
	withArgoRollouts.Workloads = withArgoRolloutsFor(ctx, resolver.Workloads, checked)
	var unmanaged []string
	var nearby []*workload.Workload
	for i := 0; i < len(namespaces) && err == nil; i++ {
		var workloads []*workload.Workload
		workloads, err = state.add(ctx, &withArgoRollouts, namespaces[i], parsed)
		nearby = append(nearby, workloads...)
		unmanaged = append(unmanaged, unmanagedTemplateUsers(ctx, resolver, parsed, workloads)...)
	}
	state.workloadsListed = err == nil
	if err != nil {
		logf.FromContext(ctx).Error(err, "cannot read the workloads of a policy; accepting the policy without warnings about them")
	}
	warnings := collectWarnings(checked, parsed, state)
	warnings = append(warnings, warnCanariesWithoutProbe(ctx, &withArgoRollouts, parsed, namespaces, canRead)...)
	warnings = append(warnings, warnOptedOut(parsed, nearby, canRead)...)
	if len(unmanaged) > 0 {
		warnings = append(warnings, "spec.discovery.workloadSelector: KICK never restarts a Deployment that only provides the Pod "+
			"template for another workload, and no policy manages that other workload; select "+textutil.JoinShort(unmanaged))
	}
	return warnings
}

// add adds the workloads of a namespace, and returns them. A cluster policy is meant to overlap with other policies, so it gets only the
// warnings about overridden settings.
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

// warnOverriddenSettings warns about the settings of a policy that other policies of a namespace override, and the reverse.
func warnOverriddenSettings(
	checked policy.Policy, others []policy.Policy, workloads []*workload.Workload, now time.Time,
) (warnings []string) {
	unselected := func(w *workload.Workload) bool { return !checked.SelectsWorkload(w.ForPolicy()) }
	selected := slices.DeleteFunc(slices.Clone(workloads), unselected)
	for _, other := range others {
		i := slices.IndexFunc(selected, func(w *workload.Workload) bool { return other.SelectsWorkload(w.ForPolicy()) })
		if i < 0 {
			continue
		}
		name := other.DisplayName()
		shared := selected[i].ForPolicy()
		if checked.Cluster && !other.Cluster {
			name += " in namespace " + selected[i].Key.Namespace
		}
		if other.LiftsSuspension(checked, shared) {
			warnings = append(warnings, fmt.Sprintf("spec.suspend: true has no effect on workloads that %s also selects; to stop "+
				"their restarts, %s", name, policy.StopRestartsHint))
		}
		if checked.LiftsSuspension(other, shared) {
			warnings = append(warnings, fmt.Sprintf("this policy restarts workloads that the suspended %s also selects; to keep "+
				"them suspended, set spec.suspend in this policy too, or do not select them", name))
		}
		for _, overridden := range other.Overrides(checked, shared, now) {
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s has no effect on workloads that %s also selects, unless you set it in "+
				"that policy too",
				overridden.Field, overridden.Value, name))
		}
		for _, overridden := range checked.Overrides(other, shared, now) {
			value := "the default"
			if overridden.Field == "guard" {
				value = strings.Replace(string(cmp.Or(checked.Guard, v1alpha1.GuardEnforce)), "Enforce", "Enforce, the default,", 1)
			}
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s overrides %s of %s; to keep %[3]s, set it in this policy too",
				overridden.Field, value, overridden.Value, name))
		}
	}
	return warnings
}
