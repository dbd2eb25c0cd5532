package policy

import (
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func parseCluster(object *v1alpha1.ClusterKickPolicy) (Policy, field.ErrorList) {
	parsed, errs := parseSpec(v1alpha1.KindClusterPolicy+"/"+object.Name, object.Terms())
	parsed.Cluster = true
	parsed.RestrictOnly = object.Spec.Discovery == nil
	if parsed.RestrictOnly {
		parsed.kinds = nil
	}
	if object.Spec.ScheduleOnly && parsed.RestrictOnly {
		parsed = parsed.withOnlySchedule()
	}
	parsed.NeedsClusterOverride = object.Spec.OverrideRight == v1alpha1.OverrideInCluster
	errs = append(errs, parsed.parseSharedSources(&object.Spec.Restart)...)
	var more field.ErrorList
	if parsed.namespaces, more = parseSelector(&object.Spec.NamespaceSelector, field.NewPath("spec", "namespaceSelector")); len(more) > 0 {
		parsed.SelectorsValid = false
		parsed.namespaces = labels.Nothing()
	}
	return parsed, append(more, errs...)
}

// withOnlySchedule returns a policy that leaves all but its schedule to the other policies. It lists what stays, so that a new term is
// neutral here if its zero value is.
func (p Policy) withOnlySchedule() Policy {
	return Policy{
		Name: p.Name, Cluster: true, RestrictOnly: true, ScheduleOnly: true,
		Suspended: p.Suspended, DryRun: p.DryRun, Schedule: p.Schedule, Expiry: p.Expiry, Guard: p.Guard,
		IgnoresBudgets: true, IgnoresHelm: true, Provider: v1alpha1.ProviderNone,
		SelectorsValid: p.SelectorsValid, workloads: p.workloads, dependencies: p.dependencies,
	}
}

// blocksRestartsAt reports whether the policy holds all its restarts back at an instant.
func (p Policy) blocksRestartsAt(at time.Time) bool { return p.Suspended || !p.Schedule.Open(at) }

// SelectsNamespace reports whether a cluster policy applies in a namespace with these labels.
func (p Policy) SelectsNamespace(namespace labels.Labels) bool {
	return p.namespaces.Matches(namespace)
}

// Reference names the policy with its kind, as kubectl accepts it.
func (p Policy) Reference() string {
	if p.Cluster {
		return p.Name
	}
	return v1alpha1.KindPolicy + "/" + p.Name
}

// DisplayName names the policy with its kind, within a sentence.
func (p Policy) DisplayName() string { return strings.Replace(p.Reference(), "/", " ", 1) }

// AppliesTo reports whether the policy manages a workload, or restrains it while one of the others manages it.
func (p Policy) AppliesTo(workload Workload, others []Policy) bool {
	manages := func(q Policy) bool { return !q.RestrictOnly && q.SelectsWorkload(workload) }
	return manages(p) || p.RestrictOnly && slices.ContainsFunc(others, manages)
}
