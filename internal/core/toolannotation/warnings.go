package toolannotation

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// Mistakes lists the annotations of a workload or its Pod template that probably do not have the intended effect on Reloader. An
// annotation that only one of the other Reloaders reads is not a mistake.
func (n *ReloaderAnnotations) Mistakes(w WorkloadAnnotations, others ...*ReloaderAnnotations) []string {
	all := map[string]string{}
	maps.Copy(all, w.PodTemplate)
	maps.Copy(all, w.Workload)
	known := n.validators()
	renamed := n.byDefaultName()
	var problems []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		problem := ""
		switch validate := known[name]; {
		case validate != nil:
			problem = validate(all[name])
		case renamed[name] == nil && !IsReloaderAnnotation(name):
		case slices.ContainsFunc(others, func(other *ReloaderAnnotations) bool { return other.validators()[name] != nil }):
		case renamed[name] != nil:
			problem = "Reloader is configured with another name for this annotation, and ignores this name; write " + *renamed[name]
		default:
			problem = sourceref.Quoted(all[name]) + " has no effect, because KICK does not support this annotation"
		}
		if problem != "" {
			problems = append(problems, name+": "+problem)
		}
	}
	return problems
}

// validators maps each annotation of Reloader to a check of its value. A check returns the empty string for a good value.
func (n *ReloaderAnnotations) validators() map[string]func(value string) string {
	none := func(string) string { return "" }
	sourceOnly := func(string) string { return "has no effect on a workload; put it on the Secret or ConfigMap" }
	return map[string]func(string) string{
		n.Auto: checkBool, n.SecretAuto: checkBool, n.ConfigMapAuto: checkBool, n.ClassAuto: checkBool,
		n.SecretReload: checkPatterns, n.ConfigMapReload: checkPatterns, n.ClassReload: checkPatterns,
		n.SecretExclude: none, n.ConfigMapExclude: none, n.ClassExclude: none,
		n.Search: CheckLiteralTrue, n.Match: sourceOnly, n.Ignore: sourceOnly,
		n.PausePeriod: none, n.PausedAt: none, n.RolloutStrategy: none,
	}
}

func checkBool(value string) string {
	if _, err := strconv.ParseBool(value); err == nil || value == "" {
		return ""
	}
	return sourceref.Quoted(value) + ` is neither true nor false, so Reloader treats it as false; write "true" to enable restarts`
}

// CheckLiteralTrue checks the value of an annotation that is compared with "true". It returns the empty string for a good value.
func CheckLiteralTrue(value string) string {
	if value == "true" || value == "false" || value == "" {
		return ""
	}
	return sourceref.Quoted(value) + ` has no effect; write exactly "true"`
}

func checkPatterns(value string) string {
	_, problem := parsePatterns(value)
	return problem
}

// Warnings returns the Mistakes, and the annotations that KICK does not follow. csi is true if a policy follows the Secrets Store CSI
// driver.
func (n *ReloaderAnnotations) Warnings(w WorkloadAnnotations, csi bool, others ...*ReloaderAnnotations) []string {
	warnings := n.Mistakes(w, others...)
	if period, pauses := w.Workload[n.PausePeriod]; pauses {
		warnings = append(warnings, fmt.Sprintf(
			"%s: KICK ignores this annotation; set restart.quietPeriod and restart.maxQuiet of a policy to %s instead",
			n.PausePeriod, sourceref.Quoted(period)))
	}
	for _, name := range []string{n.ClassAuto, n.ClassReload} {
		annotated := has(w.Workload, name) || has(w.PodTemplate, name)
		if !csi && annotated && n.Triggers(w, false)[v1alpha1.SecretProviderClass].Enabled() {
			warnings = append(warnings, name+": KICK ignores this annotation until you set discovery.secretsStoreCSI: Follow in the policy")
		}
	}
	return warnings
}

// WaveWarnings lists the annotations of Wave that KICK does not follow, or that Wave itself would not read as intended.
func WaveWarnings(w WorkloadAnnotations) (warnings []string) {
	if problem := CheckLiteralTrue(w.Workload[WaveUpdate]); problem != "" {
		warnings = append(warnings, WaveUpdate+": "+problem)
	}
	for _, name := range []string{WaveConfigMaps, WaveSecrets} {
		_, skipped := waveExtras(w, name)
		for i := range skipped {
			skipped[i] = sourceref.Quoted(skipped[i])
		}
		if len(skipped) > 0 && w.Workload[WaveUpdate] == "true" {
			warnings = append(warnings, fmt.Sprintf(
				"%s: KICK ignores %s, because it follows at most %d names, and only in the workload's own namespace",
				name, textutil.JoinShort(skipped), sourceref.MaxAnnotationEntries))
		}
	}
	return warnings
}
