package policies

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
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

func (r *Controller) survey(ctx context.Context, present v1alpha1.Policy, parsed policy.Policy) (survey, error) {
	switch {
	case present.GetNamespace() == r.Scopes.Reserved:
		return survey{match: selection.Finding{Reason: v1alpha1.ReasonReservedNamespace, Message: "no policy selects anything here"}}, nil
	case !parsed.SelectorsValid:
		return survey{match: selection.Finding{Reason: v1alpha1.ReasonSelectorInvalid, Message: "a selector does not parse"}}, nil
	}
	t := tally{shared: map[string]int{}, consumed: map[source.Key]labels.Set{}}
	namespaces, err := r.Scopes.NamespacesOf(ctx, present)
	if len(namespaces) == 0 {
		return survey{match: selection.NoNamespace}, err
	}
	for _, namespace := range namespaces {
		if err := r.add(ctx, &t, namespace, parsed); err != nil {
			return survey{}, err
		}
	}
	discovery := &present.Terms().Discovery
	found := survey{workloads: t.selected, shared: t.shared, match: selection.OfWorkloads(&discovery.WorkloadSelector, t.candidates)}
	if finding, misses := selection.OfSources(discovery.DependencySelector, slices.Collect(maps.Values(t.consumed))); misses {
		found.match = finding
	}
	for _, sourceLabels := range t.consumed {
		if parsed.AdmitsSource(sourceLabels) {
			found.sources++
		}
	}
	return found, nil
}

// tally collects the facts for a survey.
type tally struct {
	candidates []selection.Candidate
	selected   int32
	shared     map[string]int
	// consumed holds the labels of the sources that the selected workloads consume.
	consumed map[source.Key]labels.Set
}

// add adds the workloads of a namespace to a tally.
func (r *Controller) add(ctx context.Context, t *tally, namespace string, parsed policy.Policy) error {
	policies, err := r.Scopes.Policies(ctx, namespace)
	if err != nil {
		return err
	}
	list, err := r.Scopes.Workloads.InNamespace(ctx, namespace)
	if err != nil {
		return err
	}
	for _, w := range list {
		t.candidates = append(t.candidates, w.Candidate())
		if !parsed.Reaches(w.Labels(), policies) {
			continue
		}
		t.selected++
		for _, other := range policies {
			if other.Name != parsed.Name && other.SelectsWorkload(w.Labels()) {
				t.shared[other.Name]++
			}
		}
		if err := r.addSources(ctx, t, w); err != nil {
			return err
		}
	}
	return nil
}

// addSources adds the existing sources of a workload to a tally.
func (r *Controller) addSources(ctx context.Context, t *tally, w *workload.Workload) error {
	for _, reference := range w.References() {
		key := source.Key{Namespace: w.Key.Namespace, Source: reference.Source}
		metadata, err := r.Scopes.Sources.Metadata(ctx, key)
		if err != nil {
			return err
		}
		if metadata != nil {
			t.consumed[key] = metadata.Labels
		}
	}
	return nil
}

// maxShared is how many other policies a message names.
const maxShared = 8

// setExclusive names the other policies that share workloads with this policy. An overlap is not a fault.
func (r *Controller) setExclusive(status *v1alpha1.KickPolicyStatus, present v1alpha1.Policy, shared map[string]int) {
	condition := metav1.Condition{
		Type: v1alpha1.ConditionScopeExclusive, Status: metav1.ConditionTrue,
		Reason: v1alpha1.ReasonNoOverlap, Message: "no other policy selects a workload of this one",
	}
	if len(shared) > 0 {
		condition.Status, condition.Reason = metav1.ConditionFalse, v1alpha1.ReasonSharedWorkloads
		var others []string
		for _, name := range slices.Sorted(maps.Keys(shared)) {
			if len(others) == maxShared {
				others = append(others, fmt.Sprintf("%d more policies", len(shared)-maxShared))
				break
			}
			others = append(others, fmt.Sprintf("%s (%d)", name, shared[name]))
		}
		condition.Message = "other policies, all of which have to permit a restart, select workloads of this one too: " +
			strings.Join(others, ", ")
	}
	r.set(status, present, condition)
}
