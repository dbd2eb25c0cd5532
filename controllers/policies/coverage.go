package policies

import (
	"context"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/facts"
	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/policy"
)

// coverage counts the workloads and sources that a policy covers.
type coverage struct {
	workloads, sources int32
	// shared counts, for each other policy, the workloads that both policies select.
	shared map[string]int
	// notSuspended counts the workloads that other policies restart although this policy is suspended.
	notSuspended int32
	match        policy.SelectorResult
}

func computeCoverage(ctx context.Context, resolver *facts.Resolver, current v1alpha1.Policy, parsed policy.Policy) (coverage, error) {
	switch {
	case current.GetNamespace() == resolver.OwnNamespace:
		const message = "policies select nothing in KICK's own namespace"
		return coverage{match: policy.SelectorResult{Reason: v1alpha1.ReasonReservedNamespace, Message: message}}, nil
	case !parsed.SelectorsValid:
		const message = "a selector or spec.discovery.reloader is invalid; the Ready condition has the error"
		return coverage{match: policy.SelectorResult{Reason: v1alpha1.ReasonSelectorInvalid, Message: message}}, nil
	}
	c := coverageCounter{resolver: resolver, consumed: map[source.Key]labels.Set{}, included: sets.Set[source.Key]{},
		shared: map[string]int{}}
	namespaces, err := resolver.NamespacesOf(ctx, current)
	if len(namespaces) == 0 {
		return coverage{match: policy.NoNamespaceSelected}, err
	}
	for _, namespace := range namespaces {
		if err := c.add(ctx, namespace, parsed); err != nil {
			return coverage{}, err
		}
	}
	discovery := &current.Terms().Discovery
	c.match = policy.CheckWorkloadSelector(&discovery.WorkloadSelector, c.candidates)
	if c.match.Reason == v1alpha1.ReasonMatched && c.workloads == 0 {
		c.match = parsed.NothingSelected(c.anyMatched)
	}
	if result, misses := policy.CheckDependencySelector(discovery.DependencySelector, slices.Collect(maps.Values(c.consumed))); misses {
		c.match = result
		if resolver.WithoutSecrets && parsed.IncludesSourceKind(v1alpha1.Secret) {
			c.match.Message += "; only ConfigMaps were checked, because " + policy.SecretsNotFollowed
		}
	}
	switch {
	case parsed.RestrictOnly && c.workloads == 0:
		c.match.Message = policy.NoDiscoveryMessage + "; there are currently no such workloads; " + policy.AddDiscoveryHint
	case parsed.RestrictOnly:
		c.match.Message = policy.NoDiscoveryMessage
	case parsed.Cluster: // Every user may read the status of a cluster policy.
		c.match = c.match.Redacted()
	}
	return c.coverage, nil
}

// coverageCounter computes a coverage, one namespace at a time.
type coverageCounter struct {
	coverage
	resolver   *facts.Resolver
	candidates []policy.SelectorCandidate
	// anyMatched is true if some workload matches the kinds and the workloadSelector of the policy.
	anyMatched bool
	// consumed holds the labels of the sources that the selected workloads consume.
	consumed map[source.Key]labels.Set
	// included are the consumed sources that count for some workload.
	included sets.Set[source.Key]
}

// add adds the workloads of a namespace.
func (c *coverageCounter) add(ctx context.Context, namespace string, parsed policy.Policy) error {
	policies, err := c.resolver.Policies(ctx, namespace)
	if err != nil {
		return err
	}
	list, err := c.resolver.Workloads.InNamespace(ctx, namespace)
	if err != nil {
		return err
	}
	for _, w := range list {
		c.candidates = append(c.candidates, w.Candidate())
		c.anyMatched = c.anyMatched || parsed.MatchesKindAndLabels(w.ForPolicy())
		if !parsed.AppliesTo(w.ForPolicy(), policies) {
			continue
		}
		c.workloads++
		c.countOverlaps(parsed, policies, w.ForPolicy())
		if err := c.addSources(ctx, w, policy.Effective{Policies: []policy.Policy{parsed.For(w.ForPolicy())}}); err != nil {
			return err
		}
	}
	return nil
}

// countOverlaps counts a workload for the other policies that select it. The status of a cluster policy does not reveal the names of
// KickPolicies.
func (c *coverageCounter) countOverlaps(parsed policy.Policy, policies []policy.Policy, selected policy.Workload) {
	lifts := func(other policy.Policy) bool { return other.LiftsSuspension(parsed, selected) }
	if parsed.Suspended && slices.ContainsFunc(policies, lifts) && !policy.EffectiveFor(policies, selected).Suspended() {
		c.notSuspended++
	}
	overlapsKickPolicy := false
	for _, other := range policies {
		switch {
		case other.Name == parsed.Name || !other.SelectsWorkload(selected):
		case parsed.Cluster && !other.Cluster:
			overlapsKickPolicy = true
		default:
			c.shared[other.Name]++
		}
	}
	if overlapsKickPolicy {
		c.shared["KickPolicies"]++
	}
}

// addSources adds the existing sources of a workload.
func (c *coverageCounter) addSources(ctx context.Context, w *workload.Workload, effective policy.Effective) error {
	references, err := c.resolver.References(ctx, w, effective)
	if err != nil {
		return err
	}
	for _, reference := range references {
		key := source.Key{Namespace: w.Key.Namespace, Source: reference.Source}
		metadata, err := c.resolver.Sources.Metadata(ctx, key)
		if err != nil {
			return err
		}
		if metadata == nil || !effective.IncludesSourceKind(key.Kind) {
			continue
		}
		c.consumed[key] = metadata.Labels
		if effective.IncludesSource(source.ForPolicy(reference, metadata)) && !c.included.Has(key) {
			c.included.Insert(key)
			c.sources++
		}
	}
	return nil
}
