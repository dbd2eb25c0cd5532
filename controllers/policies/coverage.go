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
	// shared counts, for each other policy, the workloads that both select.
	shared map[string]int
	match  policy.SelectorResult
}

func computeCoverage(ctx context.Context, resolver *facts.Resolver, current v1alpha1.Policy, parsed policy.Policy) (coverage, error) {
	switch {
	case current.GetNamespace() == resolver.OwnNamespace:
		return coverage{match: policy.SelectorResult{Reason: v1alpha1.ReasonReservedNamespace, Message: "policies select nothing in KICK's own " +
			"namespace"}}, nil
	case !parsed.SelectorsValid:
		return coverage{match: policy.SelectorResult{Reason: v1alpha1.ReasonSelectorInvalid, Message: "a selector or spec.discovery.reloader " +
			"is invalid; the Ready condition has the error"}}, nil
	}
	t := coverageCounter{resolver: resolver, consumed: map[source.Key]labels.Set{}, included: sets.Set[source.Key]{}}
	t.shared = map[string]int{}
	namespaces, err := resolver.NamespacesOf(ctx, current)
	if len(namespaces) == 0 {
		return coverage{match: policy.NoNamespaceSelected}, err
	}
	for _, namespace := range namespaces {
		if err := t.add(ctx, namespace, parsed); err != nil {
			return coverage{}, err
		}
	}
	discovery := &current.Terms().Discovery
	t.match = policy.CheckWorkloadSelector(&discovery.WorkloadSelector, t.candidates)
	if t.match.Reason == v1alpha1.ReasonMatched && t.workloads == 0 {
		t.match = policy.SelectorResult{Reason: v1alpha1.ReasonNothingSelected, Message: parsed.NothingSelectedMessage(t.anyMatched)}
	}
	if result, misses := policy.CheckDependencySelector(discovery.DependencySelector, slices.Collect(maps.Values(t.consumed))); misses {
		if t.match = result; resolver.WithoutSecrets && parsed.IncludesSourceKind(v1alpha1.Secret) {
			t.match.Message += "; only ConfigMaps were checked, because " + policy.SecretsNotFollowed
		}
	}
	switch {
	case parsed.RestrictOnly && t.workloads == 0:
		t.match.Message = policy.NoDiscoveryMessage + "; there are currently no such workloads; " + policy.AddDiscoveryHint
	case parsed.RestrictOnly:
		t.match.Message = policy.NoDiscoveryMessage
	case parsed.Cluster: // Every user may read its status.
		t.match = t.match.Redacted()
	}
	return t.coverage, nil
}

// coverageCounter collects the facts for a survey.
type coverageCounter struct {
	coverage
	resolver   *facts.Resolver
	candidates []policy.SelectorCandidate
	// anyMatched is true if some workload has the kind and the labels that the policy asks for.
	anyMatched bool
	// consumed holds the labels of the sources that the selected workloads consume.
	consumed map[source.Key]labels.Set
	// included are those of them that count for some workload.
	included sets.Set[source.Key]
}

// add adds the workloads of a namespace.
func (t *coverageCounter) add(ctx context.Context, namespace string, parsed policy.Policy) error {
	policies, err := t.resolver.Policies(ctx, namespace)
	if err != nil {
		return err
	}
	list, err := t.resolver.Workloads.InNamespace(ctx, namespace)
	if err != nil {
		return err
	}
	for _, w := range list {
		t.candidates = append(t.candidates, w.Candidate())
		t.anyMatched = t.anyMatched || parsed.MatchesKindAndLabels(w.ForPolicy())
		if !parsed.AppliesTo(w.ForPolicy(), policies) {
			continue
		}
		t.workloads++
		t.countOverlaps(parsed, policies, w.ForPolicy())
		if err := t.addSources(ctx, w, policy.Effective{Policies: []policy.Policy{parsed.For(w.ForPolicy())}}); err != nil {
			return err
		}
	}
	return nil
}

// countOverlaps counts a workload for the other policies that select it. A cluster policy does not publish the names of the namespaces' policies.
func (t *coverageCounter) countOverlaps(parsed policy.Policy, policies []policy.Policy, own policy.Workload) {
	unnamed := false
	for _, other := range policies {
		switch {
		case other.Name == parsed.Name || !other.SelectsWorkload(own):
		case parsed.Cluster && !other.Cluster:
			unnamed = true
		default:
			t.shared[other.Name]++
		}
	}
	if unnamed {
		t.shared["KickPolicies"]++
	}
}

// addSources adds the existing sources of a workload.
func (t *coverageCounter) addSources(ctx context.Context, w *workload.Workload, scope policy.Effective) error {
	references, err := t.resolver.References(ctx, w, scope)
	if err != nil {
		return err
	}
	for _, reference := range references {
		key := source.Key{Namespace: w.Key.Namespace, Source: reference.Source}
		metadata, err := t.resolver.Sources.Metadata(ctx, key)
		if err != nil {
			return err
		}
		if metadata == nil || !scope.IncludesSourceKind(key.Kind) {
			continue
		}
		t.consumed[key] = metadata.Labels
		if scope.IncludesSource(source.ForPolicy(reference, metadata)) && !t.included.Has(key) {
			t.included.Insert(key)
			t.sources++
		}
	}
	return nil
}
