package webhooks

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
	"github.com/kick-dev/kick/internal/core/selection"
	"github.com/kick-dev/kick/internal/core/words"
)

// Advice returns the warnings for a valid policy. A failed read costs some warnings and never refuses the policy.
func Advice(ctx context.Context, scopes *facts.Scopes, clock Clock, judged v1alpha1.Policy, may Readable) []string {
	parsed, _ := policy.Parse(judged)
	parsed.WithoutSecrets = scopes.WithoutSecrets
	if parsed.Cluster && !scopes.ClusterWide() {
		return []string{"KICK is installed for some namespaces only (the chart value watchNamespaces), and ignores every " +
			"ClusterKickPolicy; create a KickPolicy in each namespace instead"}
	}
	around := surroundings{now: clock.Now(), reserved: judged.GetNamespace() == scopes.Reserved}
	namespaces, err := scopes.NamespacesOf(ctx, judged)
	if err == nil && len(namespaces) == 0 {
		return append(SpecAdvice(judged.Terms(), parsed, around.now), selection.NoNamespace.Message)
	}
	listing := *scopes
	listing.Workloads = withRolloutsOf(ctx, scopes.Workloads, judged)
	var missed []string
	for i := 0; i < len(namespaces) && err == nil; i++ {
		var workloads []*workload.Workload
		workloads, err = around.add(ctx, &listing, namespaces[i], parsed)
		missed = append(missed, missedRunners(ctx, scopes, parsed, workloads)...)
	}
	if around.listed = err == nil; err != nil {
		logf.FromContext(ctx).Error(err, "cannot read the workloads of a policy; accepting the policy without warnings about them")
	}
	warnings := append(advise(judged, parsed, around), unprobedCanaries(ctx, &listing, parsed, namespaces, may)...)
	if len(missed) > 0 {
		warnings = append(warnings, "spec.discovery.workloadSelector: KICK never restarts a Deployment that only provides the Pod "+
			"template for another workload, and no policy manages that other workload; select "+words.Some(missed))
	}
	return warnings
}

// add adds the workloads of a namespace, and returns them. A cluster policy is meant to overlap, so it is warned only of overrides.
func (s *surroundings) add(
	ctx context.Context, scopes *facts.Scopes, namespace string, judged policy.Policy,
) ([]*workload.Workload, error) {
	policies, err := scopes.Policies(ctx, namespace)
	if err != nil {
		return nil, err
	}
	policies = slices.DeleteFunc(policies, func(other policy.Policy) bool { return other.Name == judged.Name })
	if !judged.Cluster {
		s.policies = policies
	}
	workloads, err := scopes.Workloads.InNamespace(ctx, namespace)
	s.overrides = append(s.overrides, overrides(judged, policies, workloads, s.now)...)
	if judged.OnlyRestrains {
		return nil, err
	}
	for _, w := range workloads {
		s.workloads = append(s.workloads, neighbour{Candidate: w.Candidate(), described: w.Described()})
	}
	return workloads, err
}

// overrides warns of the settings that a policy loses to other policies of a namespace, and of those that they lose to it.
func overrides(own policy.Policy, others []policy.Policy, workloads []*workload.Workload, now time.Time) (warnings []string) {
	unselected := func(w *workload.Workload) bool { return !own.SelectsWorkload(w.Described()) }
	selected := slices.DeleteFunc(slices.Clone(workloads), unselected)
	for _, other := range others {
		i := slices.IndexFunc(selected, func(w *workload.Workload) bool { return other.SelectsWorkload(w.Described()) })
		if i < 0 {
			continue
		}
		name, shared := other.Title(), selected[i].Described()
		if own.Cluster && !other.Cluster {
			name += " in namespace " + selected[i].Key.Namespace
		}
		for _, lost := range other.Overrides(own, shared, now) {
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s has no effect on workloads that %s also selects, unless you set it in "+
				"that policy too",
				lost.Field, lost.Value, name))
		}
		for _, lost := range own.Overrides(other, shared, now) {
			value := "the default"
			if lost.Field == "guard" {
				value = strings.Replace(string(cmp.Or(own.Guard, v1alpha1.GuardEnforce)), "Enforce", "Enforce, the default,", 1)
			}
			warnings = append(warnings, fmt.Sprintf("spec.%s: %s overrides %s of %s; to keep %[3]s, set it in this policy too",
				lost.Field, value, lost.Value, name))
		}
	}
	return warnings
}
