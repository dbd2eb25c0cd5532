package histories

import (
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
)

// The windows of the model are simple enough to check by arithmetic.
var (
	allowFour  = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "*/10 * * * *", Duration: "4m"}
	denyFive   = v1alpha1.Window{Kind: v1alpha1.WindowDeny, Cron: "*/15 * * * *", Duration: "5m"}
	nightly    = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "0 3 * * *", Duration: "1h"}
	unreadable = v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: "always", Duration: "1h"}
)

// open is the truth about a schedule of the model.
func open(s v1alpha1.Schedule, at time.Time) bool {
	minute := at.UTC().Minute()
	allowing, allowed, denied := false, false, false
	for _, w := range s.Windows {
		switch {
		case w == unreadable:
			return false
		case w == nightly:
			allowing, allowed = true, at.UTC().Hour() == 3
		case w.Kind == v1alpha1.WindowAllow:
			allowing, allowed = true, minute%10 < 4
		default:
			denied = minute%15 < 5
		}
	}
	return (!allowing || allowed) && !denied
}

// rules are the policies that govern a workload, read without the core's help.
type rules []*v1alpha1.KickPolicy

func matches(selector *metav1.LabelSelector, labels map[string]string) bool {
	for key, value := range selector.MatchLabels {
		if labels[key] != value {
			return false
		}
	}
	return true
}

// rulesFor adds the word of the cluster to the policies that manage a workload.
func rulesFor(objects store, key workloadKey, labels map[string]string) rules {
	managers := managersOf(objects, key, labels)
	all := managers
	for _, p := range clusterRules(objects, labels) {
		binds := p.Spec.Suspend || restrainsOnly(p) && !p.Spec.DryRun
		if len(managers) > 0 && binds && !all.has(p) {
			all = append(all, p)
		}
	}
	return all
}

// has reports whether the rules hold this version of a policy.
func (r rules) has(p *v1alpha1.KickPolicy) bool {
	return slices.ContainsFunc(r, func(q *v1alpha1.KickPolicy) bool { return q.ResourceVersion == p.ResourceVersion })
}

// managersOf picks the acting policies, else the dry runs, else the suspended policies.
func managersOf(objects store, key workloadKey, labels map[string]string) rules {
	var acting, dry, suspended rules
	all := slices.DeleteFunc(clusterRules(objects, labels), restrainsOnly)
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
			acting = append(acting, p)
		}
	}
	switch {
	case len(acting) > 0:
		return acting
	case len(dry) > 0:
		return dry
	default:
		return suspended
	}
}

// act reports whether the rules restart anything at all.
func (r rules) act() bool {
	return len(r) > 0 && !slices.ContainsFunc(r, func(p *v1alpha1.KickPolicy) bool { return p.Spec.Suspend || p.Spec.DryRun })
}

func (r rules) open(at time.Time) bool {
	return !slices.ContainsFunc(r, func(p *v1alpha1.KickPolicy) bool { return !open(p.Spec.Schedule, at) })
}

func wants(p *v1alpha1.KickPolicy, kind v1alpha1.SourceKind) bool {
	kinds := p.Spec.Discovery.SourceKinds
	return !restrainsOnly(p) && (len(kinds) == 0 || slices.Contains(kinds, kind))
}

func admits(p *v1alpha1.KickPolicy, kind v1alpha1.SourceKind, labels map[string]string) bool {
	selector := p.Spec.Discovery.DependencySelector
	return wants(p, kind) && labels["kick.dev/ignore"] != "true" && (selector == nil || matches(selector, labels))
}

func (r rules) admits(kind v1alpha1.SourceKind, labels map[string]string) bool {
	return slices.ContainsFunc(r, func(p *v1alpha1.KickPolicy) bool { return admits(p, kind, labels) })
}

// byKey reports whether only the keys that are read count.
func (r rules) byKey(kind v1alpha1.SourceKind, labels map[string]string) bool {
	return !slices.ContainsFunc(r, func(p *v1alpha1.KickPolicy) bool {
		return admits(p, kind, labels) && p.Spec.Discovery.Granularity != v1alpha1.GranularityKey
	})
}

func (r rules) longest(of func(v1alpha1.Restart) *v1alpha1.Duration) time.Duration {
	var longest time.Duration
	for _, p := range r {
		if d := of(p.Spec.Restart); d != nil {
			longest = max(longest, d.Duration)
		}
	}
	return longest
}

func (r rules) deadline() time.Duration {
	if d := r.longest(func(r v1alpha1.Restart) *v1alpha1.Duration { return r.RolloutDeadline }); d > 0 {
		return d
	}
	return 15 * time.Minute
}

// part returns the given keys of some content, or all of it for nil.
func part(data map[string]string, keys []string) map[string]string {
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

// relevant is the last change, up to a version, of the part that counts; -1 for none.
func (c *cluster) relevant(name deps.Source, keys []string, upTo int) int {
	history := c.history[name]
	for i := upTo; i > 0; i-- {
		if !maps.Equal(part(history[i].data, keys), part(history[i-1].data, keys)) {
			return i
		}
	}
	return min(upTo, 0)
}
