package migrate

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// lastReloaded begins the mark that Reloader leaves on a Pod template.
const lastReloaded = domain + "/last-reloaded-from"

// misread lists the annotations of a workload or its Pod template that probably do not have the intended effect on Reloader.
func (r *Reloader) misread(w Workload) []string {
	all := map[string]string{}
	maps.Copy(all, w.TemplateAnnotations)
	maps.Copy(all, w.Annotations)
	unchanged := Assumed()
	known, usual := r.complaints(), unchanged.complaints()
	var complaints []string
	for _, name := range slices.Sorted(maps.Keys(all)) {
		complaint := ""
		switch about := known[name]; {
		case about != nil:
			complaint = about(all[name])
		case usual[name] != nil:
			complaint = "Reloader runs with another name for this annotation, and does not read it"
		case strings.Contains(name, domain) && !strings.HasPrefix(name, lastReloaded):
			complaint = fmt.Sprintf("%q has no equivalent", all[name])
		}
		if complaint != "" {
			complaints = append(complaints, name+": "+complaint)
		}
	}
	return complaints
}

// complaints maps each annotation of Reloader to a check of its value. A check returns the empty string for a good value.
func (r *Reloader) complaints() map[string]func(value string) string {
	none := func(string) string { return "" }
	elsewhere := func(string) string { return "it counts on Secrets and ConfigMaps alone" }
	return map[string]func(string) string{
		r.Auto: boolean, r.SecretAuto: boolean, r.ConfigMapAuto: boolean, r.ClassAuto: boolean,
		r.SecretReload: expressions, r.ConfigMapReload: expressions, r.ClassReload: expressions,
		r.SecretExclude: none, r.ConfigMapExclude: none, r.ClassExclude: none,
		r.Search: onlyTrue, r.Match: elsewhere, r.Ignore: elsewhere,
		r.PausePeriod: none, r.PausedAt: none, r.RolloutStrategy: none,
	}
}

func boolean(value string) string {
	if _, err := strconv.ParseBool(value); err == nil || value == "" {
		return ""
	}
	return fmt.Sprintf("%q is neither true nor false, and Reloader takes it for false; write \"true\" if it is to be restarted", value)
}

func onlyTrue(value string) string {
	if value == "true" || value == "false" || value == "" {
		return ""
	}
	return fmt.Sprintf("%q does not count, only \"true\" does", value)
}

func expressions(value string) string {
	var wrong []string
	for _, name := range split(value) {
		if _, err := compile(name); err != nil {
			wrong = append(wrong, strconv.Quote(name))
		}
	}
	if len(wrong) == 0 {
		return ""
	}
	return strings.Join(wrong, ", ") + " is not a regular expression, and Reloader skips it"
}
