package histories

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
)

// The windows of the model are simple enough to check by arithmetic.
var (
	allowWindow   = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "*/10 * * * *", Duration: "4m"}
	denyWindow    = v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "*/15 * * * *", Duration: "5m"}
	nightlyWindow = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "0 3 * * *", Duration: "1h"}
	invalidWindow = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "always", Duration: "1h"}
)

// scheduleOpen reports whether the windows of a schedule allow a restart at the given time.
func scheduleOpen(s v1alpha1.Schedule, at time.Time) bool {
	minute := at.UTC().Minute()
	allowing := false
	allowed := false
	denied := false
	for _, w := range s.Windows {
		switch {
		case w == invalidWindow:
			return false
		case w == nightlyWindow:
			allowing = true
			allowed = at.UTC().Hour() == 3
		case w.Kind == v1alpha1.WindowAllow:
			allowing = true
			allowed = minute%10 < 4
		default:
			denied = minute%15 < 5
		}
	}
	if denied {
		return false
	}
	return !allowing || allowed
}

// policySet holds the policies that apply to a workload. The oracle evaluates them without the code under test.
type policySet []*v1alpha1.KickPolicy

func matches(selector *metav1.LabelSelector, labels map[string]string) bool {
	for key, value := range selector.MatchLabels {
		if labels[key] != value {
			return false
		}
	}
	return true
}

// policiesFor returns the policies that manage a workload, and the cluster policies that suspend or restrict it. A dry run
// restricts only a workload that no active policy manages.
func policiesFor(objects store, key workloadKey, labels map[string]string) policySet {
	managers := managingPolicies(objects, key, labels)
	all := managers
	for _, p := range clusterPoliciesFor(objects, labels) {
		outranked := p.Spec.DryRun && managers.active()
		restricts := restrictOnly(p) && !outranked
		binds := p.Spec.Suspend || restricts
		if len(managers) > 0 && binds && !all.has(p) {
			all = append(all, p)
		}
	}
	return all
}

// has reports whether the set contains this version of a policy.
func (policies policySet) has(p *v1alpha1.KickPolicy) bool {
	return slices.ContainsFunc(policies, func(q *v1alpha1.KickPolicy) bool { return q.ResourceVersion == p.ResourceVersion })
}

// managingPolicies returns the active policies, or else the dry runs, or else the suspended policies.
func managingPolicies(objects store, key workloadKey, labels map[string]string) policySet {
	var active, dry, suspended policySet
	all := slices.DeleteFunc(clusterPoliciesFor(objects, labels), restrictOnly)
	for _, object := range objects.all("KickPolicy") {
		if object.GetNamespace() == key.namespace() {
			all = append(all, object.(*v1alpha1.KickPolicy))
		}
	}
	for _, p := range all {
		switch {
		case !matches(&p.Spec.Discovery.WorkloadSelector, labels):
		case p.Spec.Suspend:
			suspended = append(suspended, p)
		case p.Spec.DryRun:
			dry = append(dry, p)
		default:
			active = append(active, p)
		}
	}
	switch {
	case len(active) > 0:
		return active
	case len(dry) > 0:
		return dry
	default:
		return suspended
	}
}

// active reports whether the policies restart anything at all.
func (policies policySet) active() bool {
	return len(policies) > 0 && !slices.ContainsFunc(policies, func(p *v1alpha1.KickPolicy) bool { return p.Spec.Suspend || p.Spec.DryRun })
}

func (policies policySet) open(at time.Time) bool {
	return !slices.ContainsFunc(policies, func(p *v1alpha1.KickPolicy) bool { return !scheduleOpen(p.Spec.Schedule, at) })
}

func followsKind(p *v1alpha1.KickPolicy, kind v1alpha1.SourceKind) bool {
	kinds := p.Spec.Discovery.SourceKinds
	listed := len(kinds) == 0 || slices.Contains(kinds, kind)
	return !restrictOnly(p) && listed
}

func admits(p *v1alpha1.KickPolicy, kind v1alpha1.SourceKind, labels map[string]string) bool {
	selector := p.Spec.Discovery.DependencySelector
	selected := selector == nil || matches(selector, labels)
	return followsKind(p, kind) && labels["kick.dev/ignore"] != "true" && selected
}

func (policies policySet) admits(kind v1alpha1.SourceKind, labels map[string]string) bool {
	return slices.ContainsFunc(policies, func(p *v1alpha1.KickPolicy) bool { return admits(p, kind, labels) })
}

// byKey reports whether only the keys that the workload reads count (granularity: Key).
func (policies policySet) byKey(kind v1alpha1.SourceKind, labels map[string]string) bool {
	return !slices.ContainsFunc(policies, func(p *v1alpha1.KickPolicy) bool {
		return admits(p, kind, labels) && p.Spec.Discovery.Granularity != v1alpha1.GranularityKey
	})
}

func (policies policySet) longest(of func(v1alpha1.Restart) *v1alpha1.Duration) time.Duration {
	var longest time.Duration
	for _, p := range policies {
		if d := of(p.Spec.Restart); d != nil {
			longest = max(longest, d.Duration)
		}
	}
	return longest
}

func (policies policySet) deadline() time.Duration {
	if d := policies.longest(func(restart v1alpha1.Restart) *v1alpha1.Duration { return restart.RolloutDeadline }); d > 0 {
		return d
	}
	return 15 * time.Minute
}

// selectKeys returns the given keys of some content, or all of it for nil.
func selectKeys(data map[string]string, keys []string) map[string]string {
	if keys == nil || data == nil {
		return data
	}
	some := map[string]string{}
	for _, key := range keys {
		if value, found := data[key]; found {
			some[key] = value
		}
	}
	return some
}

// lastRelevantChange returns the last version, up to the given one, that changed the given keys. It returns -1 if there is none.
func (c *cluster) lastRelevantChange(name sourceref.Source, keys []string, upTo int) int {
	history := c.history[name]
	for i := upTo; i > 0; i-- {
		if !maps.Equal(selectKeys(history[i].data, keys), selectKeys(history[i-1].data, keys)) {
			return i
		}
	}
	return min(upTo, 0)
}

func (policies policySet) sameVersions(others policySet) bool {
	return slices.EqualFunc(policies, others, func(a, b *v1alpha1.KickPolicy) bool { return a.ResourceVersion == b.ResourceVersion })
}
