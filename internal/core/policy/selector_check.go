package policy

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/agnivade/levenshtein"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// SelectorCandidate is a workload that a policy could select.
type SelectorCandidate struct {
	// Name is the kind and the name.
	Name              string
	Labels, PodLabels labels.Set
}

// SelectorResult is the reason and the message of the condition SelectorsMatch. The message starts with the path of the selector. A
// selector with a typo is valid, so the message lists similar labels that reveal the mistake.
type SelectorResult struct {
	Reason, Message string
	// path is the field that the result is about.
	path string
}

func newSelectorResult(reason, path, finding string) SelectorResult {
	return SelectorResult{Reason: reason, Message: path + ": " + finding, path: path}
}

// NoNamespaceSelected is the result for a cluster policy that applies nowhere.
var NoNamespaceSelected = newSelectorResult(v1alpha1.ReasonNothingSelected, "spec.namespaceSelector",
	"selects no namespace; kubectl get namespaces --show-labels lists their labels")

// NoDiscoveryMessage says what a cluster policy without discovery does. AddDiscoveryHint says how to make it manage workloads.
const (
	NoDiscoveryMessage = "spec.discovery: not set, so this policy restarts nothing, " +
		"and only restricts the workloads that other policies manage"
	AddDiscoveryHint = "to manage all workloads of its namespaces, add discovery: {workloadSelector: {}}"
)

// Matches reports whether the selector matches anything.
func (r SelectorResult) Matches() bool {
	return r.Reason == v1alpha1.ReasonMatched || r.Reason == v1alpha1.ReasonPodLabelsOnly
}

// Redacted returns the result without the names and labels of objects, for users who may have no permission to read those objects.
func (r SelectorResult) Redacted() SelectorResult {
	const hint = "; for details, run kubectl kick preview -f with the policy's file"
	switch r.Reason {
	case v1alpha1.ReasonNothingSelected:
		r.Message = r.path + ": selects nothing" + hint
	case v1alpha1.ReasonPodLabelsOnly:
		r.Message = r.path + ": misses workloads whose Pod labels it matches, because KICK checks only a workload's own metadata.labels"
		r.Message += hint
	}
	return r
}

// CheckWorkloadSelector compares a workload selector with the workloads that it could select.
func CheckWorkloadSelector(labelSelector *metav1.LabelSelector, candidates []SelectorCandidate) SelectorResult {
	const path = "spec.discovery.workloadSelector"
	selector, err := metav1.LabelSelectorAsSelector(labelSelector)
	if err != nil {
		return newSelectorResult(v1alpha1.ReasonSelectorInvalid, path, err.Error())
	}
	var missed, matchedByPodLabels []SelectorCandidate
	for _, candidate := range candidates {
		if selector.Matches(candidate.Labels) {
			continue
		}
		missed = append(missed, candidate)
		// The workload's own labels are merged in, because one of them may exclude the workload on purpose.
		if selector.Matches(labels.Merge(candidate.Labels, candidate.PodLabels)) {
			matchedByPodLabels = append(matchedByPodLabels, candidate)
		}
	}
	switch {
	case len(candidates) == 0:
		return newSelectorResult(v1alpha1.ReasonNoWorkloads, path,
			"selects nothing, because there is no Deployment, StatefulSet or DaemonSet yet")
	case len(matchedByPodLabels) > 0:
		reason := v1alpha1.ReasonPodLabelsOnly
		result := "misses workloads"
		if len(missed) == len(candidates) {
			reason = v1alpha1.ReasonNothingSelected
			result = "selects no workload"
		}
		return newSelectorResult(reason, path, fmt.Sprintf(
			"%s %s: it matches the Pod labels of %s, but KICK checks only a workload's own metadata.labels; %s",
			truncatedSelector(selector), result,
			FirstAndCount(candidateNames(matchedByPodLabels)), existingLabelsHint(selector, matchedByPodLabels)))
	case len(missed) == len(candidates):
		return newSelectorResult(v1alpha1.ReasonNothingSelected, path,
			truncatedSelector(selector)+" selects no workload; "+existingLabelsHint(selector, missed))
	default:
		return newSelectorResult(v1alpha1.ReasonMatched, path, "selects at least one workload")
	}
}

// CheckDependencySelector reports whether a dependency selector matches none of the sources that the selected workloads use. The result
// names only the keys of their labels: a value may be a checksum, and a user who reads a policy may have no permission to read Secrets.
func CheckDependencySelector(labelSelector *metav1.LabelSelector, sources []labels.Set) (SelectorResult, bool) {
	selector, err := metav1.LabelSelectorAsSelector(labelSelector)
	if labelSelector == nil || err != nil || len(sources) == 0 {
		return SelectorResult{}, false
	}
	var keys []string
	for _, source := range sources {
		if selector.Matches(source) {
			return SelectorResult{}, false
		}
		keys = slices.AppendSeq(keys, maps.Keys(source))
	}
	return newSelectorResult(v1alpha1.ReasonNothingSelected, "spec.discovery.dependencySelector", fmt.Sprintf(
		"%s selects none of the Secrets and ConfigMaps that the workloads use; their label keys: %s",
		truncatedSelector(selector), mostSimilarLabels(selector, keys))), true
}

// truncatedSelector shortens the text of a selector, which may be too long for the message of a condition.
func truncatedSelector(selector labels.Selector) string { return fmt.Sprintf("%.200s", selector) }

func existingLabelsHint(selector labels.Selector, candidates []SelectorCandidate) string {
	var pairs []string
	for _, candidate := range candidates {
		for key, value := range candidate.Labels {
			pairs = append(pairs, key+"="+value)
		}
	}
	return "labels that exist there: " + mostSimilarLabels(selector, pairs)
}

// maxListedLabels is how many labels a message lists.
const maxListedLabels = 5

// mostSimilarLabels lists the texts that are most similar to a requirement of the selector.
func mostSimilarLabels(selector labels.Selector, texts []string) string {
	terms := strings.Split(truncatedSelector(selector), ",")
	texts = slices.Compact(slices.Sorted(slices.Values(texts)))
	distance := map[string]float64{}
	for _, text := range texts {
		distance[text] = math.Inf(1)
		for _, term := range terms { // The distance is relative, so that app.kubernetes.io/name=web counts as close to app=web.
			distance[text] = min(distance[text], float64(levenshtein.ComputeDistance(term, text))/float64(max(len(term), len(text))))
		}
	}
	slices.SortStableFunc(texts, func(a, b string) int { return cmp.Compare(distance[a], distance[b]) })
	if len(texts) > maxListedLabels {
		return strings.Join(texts[:maxListedLabels], ", ") + " and others"
	}
	return cmp.Or(strings.Join(texts, ", "), "none")
}

func candidateNames(candidates []SelectorCandidate) []string {
	names := make([]string, len(candidates))
	for i, candidate := range candidates {
		names[i] = candidate.Name
	}
	return names
}

// FirstAndCount returns the alphabetically first name, and counts the other names.
func FirstAndCount(names []string) string {
	if len(names) == 1 {
		return names[0]
	}
	return fmt.Sprintf("%s (and %d more)", slices.Min(names), len(names)-1)
}
