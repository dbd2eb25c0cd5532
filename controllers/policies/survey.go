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
	"github.com/kick-dev/kick/internal/core/selection"
)

// survey counts the workloads and sources that a policy covers.
type survey struct {
	workloads, sources int32
	// shared counts, for each other policy, the workloads that both select.
	shared map[string]int
	match  selection.Finding
}

func takeSurvey(ctx context.Context, scopes *facts.Scopes, present v1alpha1.Policy, parsed policy.Policy) (survey, error) {
	switch {
	case present.GetNamespace() == scopes.Reserved:
		return survey{match: selection.Finding{Reason: v1alpha1.ReasonReservedNamespace, Message: "policies select nothing in KICK's own " +
			"namespace"}}, nil
	case !parsed.SelectorsValid:
		return survey{match: selection.Finding{Reason: v1alpha1.ReasonSelectorInvalid, Message: "a selector or spec.discovery.reloader " +
			"is invalid; the Ready condition has the error"}}, nil
	}
	t := tally{scopes: scopes, consumed: map[source.Key]labels.Set{}, admitted: sets.Set[source.Key]{}}
	t.shared = map[string]int{}
	namespaces, err := scopes.NamespacesOf(ctx, present)
	if len(namespaces) == 0 {
		return survey{match: selection.NoNamespace}, err
	}
	for _, namespace := range namespaces {
		if err := t.add(ctx, namespace, parsed); err != nil {
			return survey{}, err
		}
	}
	discovery := &present.Terms().Discovery
	t.match = selection.OfWorkloads(&discovery.WorkloadSelector, t.candidates)
	if t.match.Reason == v1alpha1.ReasonMatched && t.workloads == 0 {
		t.match = selection.Finding{Reason: v1alpha1.ReasonNothingSelected, Message: parsed.Narrowing(t.covered)}
	}
	if finding, misses := selection.OfSources(discovery.DependencySelector, slices.Collect(maps.Values(t.consumed))); misses {
		if t.match = finding; scopes.WithoutSecrets && parsed.Wants(v1alpha1.Secret) {
			t.match.Message += "; only ConfigMaps were checked, because " + policy.SecretsNotFollowed
		}
	}
	switch {
	case parsed.OnlyRestrains && t.workloads == 0:
		t.match.Message = selection.NoDiscovery + "; there are currently no such workloads; " + selection.AddDiscovery
	case parsed.OnlyRestrains:
		t.match.Message = selection.NoDiscovery
	case parsed.Cluster: // Every user may read its status.
		t.match = t.match.Discreet()
	}
	return t.survey, nil
}

// tally collects the facts for a survey.
type tally struct {
	survey
	scopes     *facts.Scopes
	candidates []selection.Candidate
	// covered is true if some workload has the kind and the labels that the policy asks for.
	covered bool
	// consumed holds the labels of the sources that the selected workloads consume.
	consumed map[source.Key]labels.Set
	// admitted are those of them that count for some workload.
	admitted sets.Set[source.Key]
}

// add adds the workloads of a namespace.
func (t *tally) add(ctx context.Context, namespace string, parsed policy.Policy) error {
	policies, err := t.scopes.Policies(ctx, namespace)
	if err != nil {
		return err
	}
	list, err := t.scopes.Workloads.InNamespace(ctx, namespace)
	if err != nil {
		return err
	}
	for _, w := range list {
		t.candidates = append(t.candidates, w.Candidate())
		t.covered = t.covered || parsed.Covers(w.Described())
		if !parsed.Reaches(w.Described(), policies) {
			continue
		}
		t.workloads++
		t.share(parsed, policies, w.Described())
		if err := t.addSources(ctx, w, policy.Scope{Policies: []policy.Policy{parsed.For(w.Described())}}); err != nil {
			return err
		}
	}
	return nil
}

// share counts a workload for the other policies that select it. A cluster policy does not publish the names of the namespaces' policies.
func (t *tally) share(parsed policy.Policy, policies []policy.Policy, own policy.Workload) {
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
func (t *tally) addSources(ctx context.Context, w *workload.Workload, scope policy.Scope) error {
	references, err := t.scopes.References(ctx, w, scope)
	if err != nil {
		return err
	}
	for _, reference := range references {
		key := source.Key{Namespace: w.Key.Namespace, Source: reference.Source}
		metadata, err := t.scopes.Sources.Metadata(ctx, key)
		if err != nil {
			return err
		}
		if metadata == nil || !scope.Wants(key.Kind) {
			continue
		}
		t.consumed[key] = metadata.Labels
		if scope.AdmitsSource(source.Described(reference, metadata)) && !t.admitted.Has(key) {
			t.admitted.Insert(key)
			t.sources++
		}
	}
	return nil
}
