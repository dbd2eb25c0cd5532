package foreign

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/words"
)

// Misread lists the annotations of a workload or its Pod template that probably do not have the intended effect on Reloader. An
// annotation that only one of the other Reloaders reads is left to that one.
func (n *Names) Misread(w Annotated, others ...*Names) []string {
	all := map[string]string{}
	maps.Copy(all, w.Pod)
	maps.Copy(all, w.Own)
	known, renamed := n.complaints(), n.byUsual()
	var complaints []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		complaint := ""
		switch about := known[name]; {
		case about != nil:
			complaint = about(all[name])
		case renamed[name] == nil && !Instructs(name):
		case slices.ContainsFunc(others, func(other *Names) bool { return other.complaints()[name] != nil }):
		case renamed[name] != nil:
			complaint = "Reloader is configured with another name for this annotation, and ignores this name; write " + *renamed[name]
		default:
			complaint = deps.Quoted(all[name]) + " has no effect, because KICK does not support this annotation"
		}
		if complaint != "" {
			complaints = append(complaints, name+": "+complaint)
		}
	}
	return complaints
}

// complaints maps each annotation of Reloader to a check of its value. A check returns the empty string for a good value.
func (n *Names) complaints() map[string]func(value string) string {
	none := func(string) string { return "" }
	elsewhere := func(string) string { return "has no effect on a workload; put it on the Secret or ConfigMap" }
	return map[string]func(string) string{
		n.Auto: boolean, n.SecretAuto: boolean, n.ConfigMapAuto: boolean, n.ClassAuto: boolean,
		n.SecretReload: expressions, n.ConfigMapReload: expressions, n.ClassReload: expressions,
		n.SecretExclude: none, n.ConfigMapExclude: none, n.ClassExclude: none,
		n.Search: OnlyTrue, n.Match: elsewhere, n.Ignore: elsewhere,
		n.PausePeriod: none, n.PausedAt: none, n.RolloutStrategy: none,
	}
}

func boolean(value string) string {
	if _, err := strconv.ParseBool(value); err == nil || value == "" {
		return ""
	}
	return deps.Quoted(value) + ` is neither true nor false, so Reloader treats it as false; write "true" to enable restarts`
}

// OnlyTrue checks the value of an annotation that is compared with "true". It returns the empty string for a good value.
func OnlyTrue(value string) string {
	if value == "true" || value == "false" || value == "" {
		return ""
	}
	return deps.Quoted(value) + ` has no effect; write exactly "true"`
}

func expressions(value string) string {
	_, complaint := parsePatterns(value)
	return complaint
}

// Unhonoured is Misread, and adds the annotations that KICK does not follow. CSI is true if a policy follows the Secrets Store CSI driver.
func (n *Names) Unhonoured(w Annotated, csi bool, others ...*Names) []string {
	said := n.Misread(w, others...)
	if period, pauses := w.Own[n.PausePeriod]; pauses {
		said = append(said, fmt.Sprintf("%s: KICK ignores this annotation; set restart.quietPeriod and restart.maxQuiet of a policy to "+
			"%s instead",
			n.PausePeriod, deps.Quoted(period)))
	}
	for _, name := range []string{n.ClassAuto, n.ClassReload} {
		if !csi && (has(w.Own, name) || has(w.Pod, name)) && n.Triggers(w, false)[v1alpha1.SecretProviderClass].Asked() {
			said = append(said, name+": KICK ignores this annotation until you set discovery.secretsStoreCSI: Follow in the policy")
		}
	}
	return said
}

// UnhonouredOfWave lists the annotations of Wave that KICK does not follow, or that Wave itself would misread.
func UnhonouredOfWave(w Annotated) (said []string) {
	if complaint := OnlyTrue(w.Own[WaveUpdate]); complaint != "" {
		said = append(said, WaveUpdate+": "+complaint)
	}
	for _, name := range []string{WaveConfigMaps, WaveSecrets} {
		_, skipped := waveExtras(w, name)
		for i := range skipped {
			skipped[i] = deps.Quoted(skipped[i])
		}
		if len(skipped) > 0 && w.Own[WaveUpdate] == "true" {
			said = append(said, fmt.Sprintf("%s: KICK ignores %s, because it follows at most %d names, and only in the workload's own "+
				"namespace",
				name, words.Some(skipped), deps.MostNamed))
		}
	}
	return said
}
