// Package policywarning finds the settings of a policy that are valid but probably unintended. The admission webhook and
// kubectl kick preview show the same warnings.
package policywarning

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/gitops"
	"github.com/kick-dev/kick/internal/core/policy"
)

// clusterState holds the facts, besides the policy itself, that the warnings depend on.
type clusterState struct {
	now time.Time
	// reserved is true in KICK's own namespace.
	reserved bool
	// policies are the other policies of the namespace, and workloads are all its workloads.
	policies  []policy.Policy
	workloads []nearbyWorkload
	// overrides are the warnings about settings that conflict with other policies, from all namespaces.
	overrides []string
	// workloadsListed is false if the workloads could not be read.
	workloadsListed bool
}

// nearbyWorkload is a workload in the namespace of a policy.
type nearbyWorkload struct {
	policy.SelectorCandidate
	policyWorkload policy.Workload
}

// warningInput is a policy with its surroundings.
type warningInput struct {
	clusterState
	spec   *v1alpha1.KickPolicySpec
	parsed policy.Policy
	// selected are the workloads that the policy selects.
	selected []nearbyWorkload
}

// collectWarnings warns of settings that are valid but probably unintended. Each warning is one line and starts with the field path.
func collectWarnings(checked v1alpha1.Policy, parsed policy.Policy, state clusterState) []string {
	a := warningInput{clusterState: state, spec: checked.Terms(), parsed: parsed}
	for _, workload := range state.workloads {
		if parsed.SelectsWorkload(workload.policyWorkload) {
			a.selected = append(a.selected, workload)
		}
	}
	return slices.Concat(
		warnReservedNamespace(a),      // nothing else matters there
		warnSelectorMismatch(a),       // a typo, or {} written for "nothing"
		warnOverlap(a),                // a change here may not have the effect it would have alone
		truncateWarnings(a.overrides), // a setting that another policy voids, or a default that voids one
		FromSpec(a.spec, parsed, a.now),
		warnGitOpsProvider(a), // a restart that the tool may undo half way
	)
}

// FromSpec returns the warnings for a valid policy that need nothing but its spec.
func FromSpec(spec *v1alpha1.KickPolicySpec, parsed policy.Policy, now time.Time) []string {
	a := warningInput{clusterState: clusterState{now: now}, spec: spec, parsed: parsed}
	return slices.Concat(
		warnNeverOpens(a),                        // a schedule that waits for ever
		warnAlwaysActiveWindows(a),               // a window that is no limit, or forbids for ever
		parsed.Schedule.EndedWindowWarnings(now), // a freeze of last year
		warnUnquotedDates(a),                     // a freeze that ends a day early
		warnRestrictOnly(a),                      // a freeze that reaches less, or restrains more, than its writer thinks
		warnKindNotFollowed(a),                   // a term about a kind of source that is not followed
		warnMaxQuiet(a),                          // a quiet period that is never waited for
	)
}

func warnReservedNamespace(a warningInput) []string {
	if !a.reserved {
		return nil
	}
	return []string{"metadata.namespace: this is KICK's own namespace, where policies have no effect; create the policy in the namespace " +
		"of your workloads"}
}

func warnKindNotFollowed(a warningInput) (warnings []string) {
	if why := a.parsed.KindNotFollowedReason(v1alpha1.Secret); why != "" && a.parsed.Expiry > 0 {
		warnings = append(warnings, "spec.schedule.expiry: has no effect on certificates in Secrets, because "+why)
	}
	for _, shared := range a.parsed.SharedSources {
		if why := a.parsed.KindNotFollowedReason(shared.Kind); why != "" {
			warnings = append(warnings, "spec.restart.sharedSources: "+shared.AnnotationEntry()+" has no effect, because "+why)
		}
	}
	return warnings
}

var selectorPath = field.NewPath("spec", "discovery", "workloadSelector")

// EmptySelector says what the selector {} selects. It is empty for any other selector.
func EmptySelector(spec *v1alpha1.KickPolicySpec, parsed policy.Policy) string {
	selector := &spec.Discovery.WorkloadSelector
	where := "the namespace"
	switch {
	case len(selector.MatchLabels)+len(selector.MatchExpressions) > 0, parsed.HonorsAnnotations(), parsed.RestrictOnly:
		return ""
	case parsed.Cluster && parsed.SelectsNamespace(labels.Set{corev1.LabelMetadataName: metav1.NamespaceSystem}):
		where = "the selected namespaces, including kube-system"
	case parsed.Cluster:
		where = "the selected namespaces"
	}
	return fmt.Sprintf("%s: {} selects every %s of %s", selectorPath, formatKinds(&spec.Discovery), where)
}

func warnSelectorMismatch(a warningInput) []string {
	if a.parsed.RestrictOnly {
		return nil
	}
	if warning := EmptySelector(a.spec, a.parsed); warning != "" {
		return []string{warning}
	}
	if !a.workloadsListed || a.reserved {
		return nil
	}
	candidates := make([]policy.SelectorCandidate, len(a.workloads))
	for i, workload := range a.workloads {
		candidates[i] = workload.SelectorCandidate
	}
	if found := policy.CheckWorkloadSelector(&a.spec.Discovery.WorkloadSelector, candidates); found.Reason != v1alpha1.ReasonMatched {
		return []string{found.Message}
	}
	if len(a.selected) == 0 {
		covered := slices.ContainsFunc(a.workloads, func(n nearbyWorkload) bool { return a.parsed.MatchesKindAndLabels(n.policyWorkload) })
		return []string{a.parsed.NothingSelectedMessage(covered)}
	}
	return nil
}

// formatKinds lists the kinds of a discovery within a sentence.
func formatKinds(discovery *v1alpha1.Discovery) (text string) {
	kinds := policy.KindsOf(discovery)
	for i, kind := range kinds {
		switch {
		case i == 0:
		case i == len(kinds)-1:
			text += " and "
		default:
			text += ", "
		}
		text += string(kind)
	}
	return text
}

// maxListedOverlaps is how many other policies the warnings name.
const maxListedOverlaps = 8

// truncateWarnings sorts warnings, drops repetitions, and counts those beyond maxListedOverlaps.
func truncateWarnings(warnings []string) []string {
	warnings = slices.Compact(slices.Sorted(slices.Values(warnings)))
	if more := len(warnings) - maxListedOverlaps; more > 1 {
		return append(warnings[:maxListedOverlaps], fmt.Sprintf("spec: %d more settings conflict with other policies, and are not listed", more))
	}
	return warnings
}

func warnOverlap(a warningInput) []string {
	var advice []string
	byName := func(p, q policy.Policy) int { return cmp.Compare(p.Name, q.Name) }
	for _, other := range slices.SortedFunc(slices.Values(a.policies), byName) {
		if other.RestrictOnly { // It is meant to overlap.
			continue
		}
		var shared []string
		for _, workload := range a.selected {
			// A suspended policy or a dry run does not apply beside an active policy.
			if len(policy.EffectiveFor([]policy.Policy{a.parsed, other}, workload.policyWorkload).Policies) > 1 {
				shared = append(shared, workload.Name)
			}
		}
		if len(shared) > 0 && len(advice) == maxListedOverlaps {
			return append(advice, fmt.Sprintf("%s: more policies also select these workloads, and are not listed", selectorPath))
		}
		if len(shared) > 0 {
			advice = append(advice, fmt.Sprintf("%s: %s also selects %s, so a restart waits until both policies allow it",
				selectorPath, other.DisplayName(), policy.FirstAndCount(shared)))
		}
	}
	slices.Sort(advice)
	return advice
}

var windowsPath = field.NewPath("spec", "schedule", "windows")

func warnNeverOpens(a warningInput) []string {
	if !a.parsed.Schedule.NextOpening(a.now).Never {
		return nil
	}
	return []string{fmt.Sprintf("%s: the schedule is never open within the next 366 days, so every restart is blocked; check the Allow "+
		"and Deny windows", windowsPath)}
}

func warnAlwaysActiveWindows(a warningInput) []string {
	var advice []string
	for _, i := range a.parsed.Schedule.NeverClosingWindows(a.now) {
		window := a.spec.Schedule.Windows[i]
		advice = append(advice, fmt.Sprintf("%s: the window starts again before its duration of %s is over, so it is always active; "+
			"shorten the duration",
			windowsPath.Index(i), window.Duration))
	}
	return advice
}

// warnUnquotedDates finds dates that lacked their quotes. Some YAML tools turn such a date into midnight in UTC.
func warnUnquotedDates(a warningInput) []string {
	var advice []string
	for i, window := range a.spec.Schedule.Windows {
		if date, midnight := strings.CutSuffix(window.Until, "T00:00:00Z"); midnight {
			advice = append(advice, fmt.Sprintf("%s.until: the window ends at the start of %s (00:00 UTC); to include that day, write %q "+
				"with the quotes",
				windowsPath.Index(i), date, date))
		}
	}
	return advice
}

func warnMaxQuiet(a warningInput) []string {
	quiet := a.spec.Restart.QuietPeriod
	most := a.spec.Restart.MaxQuiet
	if quiet == nil || most == nil || quiet.Duration <= most.Duration {
		return nil
	}
	return []string{fmt.Sprintf("spec.restart.maxQuiet: %s is less than the quietPeriod of %s, "+
		"so KICK never waits for the whole quiet period; raise maxQuiet or lower quietPeriod", most.Duration, quiet.Duration)}
}

// argoCDInstance is a common custom tracking label. Argo CD's default label proves nothing, because most Helm charts set it too.
const argoCDInstance = "argocd.argoproj.io/instance"

func warnGitOpsProvider(a warningInput) []string {
	if a.parsed.Provider != v1alpha1.ProviderNone {
		return nil
	}
	marks := map[v1alpha1.GitOpsProvider][]string{
		v1alpha1.ProviderArgoCD: {gitops.TrackingAnnotation, argoCDInstance},
		v1alpha1.ProviderFlux:   {gitops.KustomizationLabel, gitops.HelmReleaseLabel},
	}
	var advice []string
	for _, provider := range slices.Sorted(maps.Keys(marks)) {
		var deployed []string
		for _, workload := range a.selected {
			if slices.ContainsFunc(marks[provider], workload.hasLabelOrAnnotation) {
				deployed = append(deployed, workload.Name)
			}
		}
		if len(deployed) > 0 {
			advice = append(advice, fmt.Sprintf("spec.gitOps.provider: is None, but the labels or annotations of %s show that %s deploys "+
				"it; to make restarts wait for %[2]s, set %[2]s or Auto", policy.FirstAndCount(deployed), provider))
		}
	}
	return advice
}

func (n nearbyWorkload) hasLabelOrAnnotation(mark string) bool {
	_, annotated := n.policyWorkload.Annotations[mark]
	return annotated || n.Labels.Has(mark)
}
