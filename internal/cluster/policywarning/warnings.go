// Package policywarning finds the settings of a policy that are valid but probably unintended. The admission webhook and
// kubectl kick preview show the same warnings.
package policywarning

import (
	"cmp"
	"fmt"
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
	"github.com/kick-dev/kick/internal/core/schedule"
)

// clusterState holds the facts, besides the policy itself, that the warnings depend on.
type clusterState struct {
	now time.Time
	// inOwnNamespace is true in KICK's own namespace.
	inOwnNamespace bool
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

// warningInput is a policy with the state of the cluster.
type warningInput struct {
	clusterState
	spec   *v1alpha1.KickPolicySpec
	parsed policy.Policy
	// selected are the workloads that the policy selects.
	selected []nearbyWorkload
}

// collectWarnings warns about settings that are valid but probably unintended. Each warning is one line and starts with the field path.
func collectWarnings(checked v1alpha1.Policy, parsed policy.Policy, state clusterState) []string {
	in := warningInput{clusterState: state, spec: checked.Terms(), parsed: parsed}
	for _, workload := range state.workloads {
		if parsed.SelectsWorkload(workload.policyWorkload) {
			in.selected = append(in.selected, workload)
		}
	}
	return slices.Concat(
		warnReservedNamespace(in),      // nothing else matters there
		warnSelectorMismatch(in),       // a typo, or a selector that includes kube-system
		warnOverlap(in),                // a setting may have another effect than it would have alone
		truncateWarnings(in.overrides), // a setting that another policy overrides, or a default that overrides a setting
		FromSpec(in.spec, parsed, in.now),
		warnGitOpsProvider(in), // a restart that the GitOps tool may undo halfway
	)
}

// FromSpec returns the warnings for a valid policy that need nothing but its spec.
func FromSpec(spec *v1alpha1.KickPolicySpec, parsed policy.Policy, now time.Time) []string {
	in := warningInput{now: now, spec: spec, parsed: parsed}
	return slices.Concat(
		warnNeverOpens(in),                       // a schedule that blocks restarts forever
		warnAlwaysActiveWindows(in),              // a window that always allows or always denies
		parsed.Schedule.EndedWindowWarnings(now), // a freeze of last year
		AmbiguousWindows(in.spec),                // a stored window that the webhook would refuse today
		warnUnquotedDates(in),                    // a freeze that ends a day early
		warnRestrictOnly(in),                     // a freeze that covers fewer workloads, or restricts more, than its author expects
		warnEscapableSelection(in),               // a restriction that a team can leave
		warnKindNotFollowed(in),                  // a setting for a kind of source that is not followed
		warnMaxQuiet(in),                         // a quiet period that is never waited for
	)
}

// AmbiguousWindows warns of the windows that only a stored policy may have.
func AmbiguousWindows(spec *v1alpha1.KickPolicySpec) (warnings []string) {
	for _, err := range schedule.Ambiguous(spec.Schedule.Windows) {
		warnings = append(warnings, fmt.Sprintf("%s %q: %s", err.Field, err.BadValue, err.Detail))
	}
	return warnings
}

func warnReservedNamespace(in warningInput) []string {
	if !in.inOwnNamespace {
		return nil
	}
	return []string{"metadata.namespace: this is KICK's own namespace, where policies have no effect; create the policy in the namespace " +
		"of your workloads"}
}

func warnKindNotFollowed(in warningInput) (warnings []string) {
	if why := in.parsed.KindNotFollowedReason(v1alpha1.Secret); why != "" && in.parsed.Expiry > 0 {
		warnings = append(warnings, "spec.schedule.expiry: has no effect on certificates in Secrets, because "+why)
	}
	for _, shared := range in.parsed.SharedSources {
		if why := in.parsed.KindNotFollowedReason(shared.Kind); why != "" {
			warnings = append(warnings, "spec.restart.sharedSources: "+shared.AnnotationEntry()+" has no effect, because "+why)
		}
	}
	return warnings
}

var selectorPath = field.NewPath("spec", "discovery", "workloadSelector")

// selectsAllWorkloads reports whether the selector is {}, and no annotation of another tool narrows it.
func selectsAllWorkloads(spec *v1alpha1.KickPolicySpec, parsed policy.Policy) bool {
	selector := &spec.Discovery.WorkloadSelector
	return len(selector.MatchLabels)+len(selector.MatchExpressions) == 0 && !parsed.HonorsAnnotations() && !parsed.RestrictOnly
}

// SystemWorkloads warns of a cluster policy whose selector {} includes the workloads of kube-system. It is empty for any other policy:
// elsewhere, {} is the recommended selector.
func SystemWorkloads(spec *v1alpha1.KickPolicySpec, parsed policy.Policy) string {
	includesSystem := parsed.Cluster && parsed.SelectsNamespace(labels.Set{corev1.LabelMetadataName: metav1.NamespaceSystem})
	if !includesSystem || !selectsAllWorkloads(spec, parsed) {
		return ""
	}
	return fmt.Sprintf("%s: {} selects every %s of the selected namespaces, including kube-system",
		selectorPath, formatKinds(&spec.Discovery))
}

func warnSelectorMismatch(in warningInput) []string {
	if warning := SystemWorkloads(in.spec, in.parsed); warning != "" {
		return []string{warning}
	}
	if in.parsed.RestrictOnly || selectsAllWorkloads(in.spec, in.parsed) {
		return nil
	}
	if !in.workloadsListed || in.inOwnNamespace {
		return nil
	}
	candidates := make([]policy.SelectorCandidate, len(in.workloads))
	for i, workload := range in.workloads {
		candidates[i] = workload.SelectorCandidate
	}
	if found := policy.CheckWorkloadSelector(&in.spec.Discovery.WorkloadSelector, candidates); found.Reason != v1alpha1.ReasonMatched {
		return []string{found.Message}
	}
	if len(in.selected) == 0 {
		anyMatched := slices.ContainsFunc(in.workloads, func(n nearbyWorkload) bool {
			return in.parsed.MatchesKindAndLabels(n.policyWorkload)
		})
		return []string{in.parsed.NothingSelected(anyMatched).Message}
	}
	return nil
}

// formatKinds lists the workload kinds of spec.discovery for use in a sentence.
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

// truncateWarnings sorts warnings, drops duplicates, and replaces the warnings beyond maxListedOverlaps with their count.
func truncateWarnings(warnings []string) []string {
	warnings = slices.Compact(slices.Sorted(slices.Values(warnings)))
	if more := len(warnings) - maxListedOverlaps; more > 1 {
		summary := fmt.Sprintf("spec: %d more settings conflict with other policies, and are not listed", more)
		return append(warnings[:maxListedOverlaps], summary)
	}
	return warnings
}

func warnOverlap(in warningInput) []string {
	var warnings []string
	byName := func(p, q policy.Policy) int { return cmp.Compare(p.Name, q.Name) }
	for _, other := range slices.SortedFunc(slices.Values(in.policies), byName) {
		if other.RestrictOnly { // Such a policy is meant to overlap.
			continue
		}
		var shared []string
		for _, workload := range in.selected {
			// A suspended policy or a dry run does not apply together with an active policy.
			if len(policy.EffectiveFor([]policy.Policy{in.parsed, other}, workload.policyWorkload).Policies) > 1 {
				shared = append(shared, workload.Name)
			}
		}
		if len(shared) > 0 && len(warnings) == maxListedOverlaps {
			return append(warnings, fmt.Sprintf("%s: more policies also select these workloads, and are not listed", selectorPath))
		}
		if len(shared) > 0 {
			warnings = append(warnings, fmt.Sprintf("%s: %s also selects %s, so a restart waits until both policies allow it",
				selectorPath, other.DisplayName(), policy.FirstAndCount(shared)))
		}
	}
	slices.Sort(warnings)
	return warnings
}

var windowsPath = field.NewPath("spec", "schedule", "windows")

func warnNeverOpens(in warningInput) []string {
	if !in.parsed.Schedule.NextOpening(in.now).Never {
		return nil
	}
	return []string{fmt.Sprintf("%s: the schedule is never open within the next 366 days, so every restart is blocked; check the Allow "+
		"and Deny windows", windowsPath)}
}

func warnAlwaysActiveWindows(in warningInput) []string {
	var warnings []string
	for _, i := range in.parsed.Schedule.NeverClosingWindows(in.now) {
		window := in.spec.Schedule.Windows[i]
		warnings = append(warnings, fmt.Sprintf("%s: the window starts again before its duration of %s is over, so it is always active; "+
			"shorten the duration",
			windowsPath.Index(i), window.Duration))
	}
	return warnings
}

// warnUnquotedDates finds dates that were probably written without quotes. Some YAML tools turn such a date into midnight in UTC.
func warnUnquotedDates(in warningInput) []string {
	var warnings []string
	for i, window := range in.spec.Schedule.Windows {
		if date, midnight := strings.CutSuffix(window.Until, "T00:00:00Z"); midnight {
			warnings = append(warnings, fmt.Sprintf("%s.until: the window ends at the start of %s (00:00 UTC); to include that day, "+
				"write %q with the quotes",
				windowsPath.Index(i), date, date))
		}
	}
	return warnings
}

func warnMaxQuiet(in warningInput) []string {
	quiet := in.spec.Restart.QuietPeriod
	maxQuiet := in.spec.Restart.MaxQuiet
	if quiet == nil || maxQuiet == nil || quiet.Duration <= maxQuiet.Duration {
		return nil
	}
	return []string{fmt.Sprintf("spec.restart.maxQuiet: %s is less than the quietPeriod of %s, "+
		"so KICK never waits for the whole quiet period; raise maxQuiet or lower quietPeriod", maxQuiet.Duration, quiet.Duration)}
}

func warnGitOpsProvider(in warningInput) []string {
	if in.parsed.Provider != v1alpha1.ProviderNone {
		return nil
	}
	var warnings []string
	for _, tool := range gitops.Tools() {
		var deployed []string
		for _, workload := range in.selected {
			if tool.Tracks(workload.Labels, workload.policyWorkload.Annotations) {
				deployed = append(deployed, workload.Name)
			}
		}
		if len(deployed) > 0 {
			warnings = append(warnings, fmt.Sprintf("spec.gitOps.provider: is None, but the labels or annotations of %s show that "+
				"%s deploys it; to make restarts wait for %[2]s, set %[2]s or Auto", policy.FirstAndCount(deployed), tool.Provider))
		}
	}
	return warnings
}
