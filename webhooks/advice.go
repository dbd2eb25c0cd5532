package webhooks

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
	"github.com/kick-dev/kick/internal/core/selection"
)

// surroundings holds the facts, besides the policy itself, that the warnings depend on.
type surroundings struct {
	now time.Time
	// reserved is true in KICK's own namespace.
	reserved bool
	// policies are the other policies of the namespace, and workloads are all its workloads.
	policies  []policy.Policy
	workloads []neighbour
	// overrides are the warnings about settings that conflict with other policies, from all namespaces.
	overrides []string
	// listed is false if the workloads could not be read.
	listed bool
}

// neighbour is a workload in the namespace of a policy.
type neighbour struct {
	selection.Candidate
	described policy.Workload
}

// advised is a policy with its surroundings.
type advised struct {
	surroundings
	spec   *v1alpha1.KickPolicySpec
	parsed policy.Policy
	// selected are the workloads that the policy selects.
	selected []neighbour
}

// advise warns of settings that are valid but probably unintended. Each warning is one line and starts with the field path.
func advise(judged v1alpha1.Policy, parsed policy.Policy, around surroundings) []string {
	a := advised{surroundings: around, spec: judged.Terms(), parsed: parsed}
	for _, workload := range around.workloads {
		if parsed.SelectsWorkload(workload.described) {
			a.selected = append(a.selected, workload)
		}
	}
	return slices.Concat(
		atReservedNamespace(a), // nothing else matters there
		atSelection(a),         // a typo, or {} written for "nothing"
		atOverlap(a),           // a change here may not have the effect it would have alone
		mostOf(a.overrides),    // a setting that another policy voids, or a default that voids one
		SpecAdvice(a.spec, parsed, a.now),
		atGitOps(a), // a restart that the tool may undo half way
	)
}

// SpecAdvice returns the warnings for a valid policy that need nothing but its spec.
func SpecAdvice(spec *v1alpha1.KickPolicySpec, parsed policy.Policy, now time.Time) []string {
	a := advised{surroundings: surroundings{now: now}, spec: spec, parsed: parsed}
	return slices.Concat(
		atOpenings(a),             // a schedule that waits for ever
		atEndlessWindows(a),       // a window that is no limit, or forbids for ever
		parsed.Schedule.Over(now), // a freeze of last year
		atRewrittenDates(a),       // a freeze that ends a day early
		atFreeze(a),               // a freeze that reaches less, or restrains more, than its writer thinks
		atSecrets(a),              // a term about a kind of source that is not followed
		atQuiet(a),                // a quiet period that is never waited for
	)
}

func atReservedNamespace(a advised) []string {
	if !a.reserved {
		return nil
	}
	return []string{"metadata.namespace: this is KICK's own namespace, where policies have no effect; create the policy in the namespace " +
		"of your workloads"}
}

func atSecrets(a advised) (warnings []string) {
	if why := a.parsed.WhyUnfollowed(v1alpha1.Secret); why != "" && a.parsed.Expiry > 0 {
		warnings = append(warnings, "spec.schedule.expiry: has no effect on certificates in Secrets, because "+why)
	}
	for _, shared := range a.parsed.SharedSources {
		if why := a.parsed.WhyUnfollowed(shared.Kind); why != "" {
			warnings = append(warnings, "spec.restart.sharedSources: "+shared.Entry()+" has no effect, because "+why)
		}
	}
	return warnings
}

var selectorPath = field.NewPath("spec", "discovery", "workloadSelector")

// atWildcard says what the selector {} selects. It is empty for any other selector.
func atWildcard(spec *v1alpha1.KickPolicySpec, parsed policy.Policy) string {
	selector, where := &spec.Discovery.WorkloadSelector, "the namespace"
	switch {
	case len(selector.MatchLabels)+len(selector.MatchExpressions) > 0, parsed.Honors(), parsed.OnlyRestrains:
		return ""
	case parsed.Cluster && parsed.SelectsNamespace(labels.Set{corev1.LabelMetadataName: metav1.NamespaceSystem}):
		where = "the selected namespaces, including kube-system"
	case parsed.Cluster:
		where = "the selected namespaces"
	}
	return fmt.Sprintf("%s: {} selects every %s of %s", selectorPath, kindsOf(&spec.Discovery), where)
}

func atSelection(a advised) []string {
	if a.parsed.OnlyRestrains {
		return nil
	}
	if warning := atWildcard(a.spec, a.parsed); warning != "" {
		return []string{warning}
	}
	if !a.listed || a.reserved {
		return nil
	}
	candidates := make([]selection.Candidate, len(a.workloads))
	for i, workload := range a.workloads {
		candidates[i] = workload.Candidate
	}
	if found := selection.OfWorkloads(&a.spec.Discovery.WorkloadSelector, candidates); found.Reason != v1alpha1.ReasonMatched {
		return []string{found.Message}
	}
	if len(a.selected) == 0 {
		covered := slices.ContainsFunc(a.workloads, func(n neighbour) bool { return a.parsed.Covers(n.described) })
		return []string{a.parsed.Narrowing(covered)}
	}
	return nil
}

// kindsOf lists the kinds of a discovery within a sentence.
func kindsOf(discovery *v1alpha1.Discovery) (text string) {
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

// mostOverlaps is how many other policies the warnings name.
const mostOverlaps = 8

// mostOf sorts warnings, drops repetitions, and counts those beyond mostOverlaps.
func mostOf(warnings []string) []string {
	warnings = slices.Compact(slices.Sorted(slices.Values(warnings)))
	if more := len(warnings) - mostOverlaps; more > 1 {
		return append(warnings[:mostOverlaps], fmt.Sprintf("spec: %d more settings conflict with other policies, and are not listed", more))
	}
	return warnings
}

func atOverlap(a advised) []string {
	var advice []string
	byName := func(p, q policy.Policy) int { return cmp.Compare(p.Name, q.Name) }
	for _, other := range slices.SortedFunc(slices.Values(a.policies), byName) {
		if other.OnlyRestrains { // It is meant to overlap.
			continue
		}
		var shared []string
		for _, workload := range a.selected {
			// A suspended policy or a dry run does not apply beside an active policy.
			if len(policy.ScopeOf([]policy.Policy{a.parsed, other}, workload.described).Policies) > 1 {
				shared = append(shared, workload.Name)
			}
		}
		if len(shared) > 0 && len(advice) == mostOverlaps {
			return append(advice, fmt.Sprintf("%s: more policies also select these workloads, and are not listed", selectorPath))
		}
		if len(shared) > 0 {
			advice = append(advice, fmt.Sprintf("%s: %s also selects %s, so a restart waits until both policies allow it",
				selectorPath, other.Title(), selection.Few(shared)))
		}
	}
	slices.Sort(advice)
	return advice
}

var windowsPath = field.NewPath("spec", "schedule", "windows")

func atOpenings(a advised) []string {
	if !a.parsed.Schedule.NextOpening(a.now).Never {
		return nil
	}
	return []string{fmt.Sprintf("%s: the schedule is never open within the next 366 days, so every restart is blocked; check the Allow "+
		"and Deny windows", windowsPath)}
}

func atEndlessWindows(a advised) []string {
	var advice []string
	for _, i := range a.parsed.Schedule.Endless(a.now) {
		window := a.spec.Schedule.Windows[i]
		advice = append(advice, fmt.Sprintf("%s: the window starts again before its duration of %s is over, so it is always active; "+
			"shorten the duration",
			windowsPath.Index(i), window.Duration))
	}
	return advice
}

// atRewrittenDates finds dates that lacked their quotes. Some YAML tools turn such a date into midnight in UTC.
func atRewrittenDates(a advised) []string {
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

func atQuiet(a advised) []string {
	quiet, most := a.spec.Restart.QuietPeriod, a.spec.Restart.MaxQuiet
	if quiet == nil || most == nil || quiet.Duration <= most.Duration {
		return nil
	}
	return []string{fmt.Sprintf("spec.restart.maxQuiet: %s is less than the quietPeriod of %s, "+
		"so KICK never waits for the whole quiet period; raise maxQuiet or lower quietPeriod", most.Duration, quiet.Duration)}
}

// argoCDInstance is a common custom tracking label. Argo CD's default label proves nothing, because most Helm charts set it too.
const argoCDInstance = "argocd.argoproj.io/instance"

func atGitOps(a advised) []string {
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
			if slices.ContainsFunc(marks[provider], workload.carries) {
				deployed = append(deployed, workload.Name)
			}
		}
		if len(deployed) > 0 {
			advice = append(advice, fmt.Sprintf("spec.gitOps.provider: is None, but the labels or annotations of %s show that %s deploys "+
				"it; to make restarts wait for %[2]s, set %[2]s or Auto", selection.Few(deployed), provider))
		}
	}
	return advice
}

func (n neighbour) carries(mark string) bool {
	_, annotated := n.described.Annotations[mark]
	return annotated || n.Labels.Has(mark)
}
