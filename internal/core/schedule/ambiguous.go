package schedule

import (
	"regexp"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// Ambiguous lists the valid windows whose meaning differs between common tools, or from what they seem to say. A new policy may not have
// them, and a stored one keeps its meaning.
func Ambiguous(windows []v1alpha1.Window) (errs field.ErrorList) {
	for i, written := range windows {
		path := field.NewPath("spec", "schedule", "windows").Index(i)
		w, invalid := parseWindow(written, path)
		if len(invalid) > 0 {
			continue
		}
		if why := w.starts.ambiguity(cronFieldsOf(written.Cron)); why != "" {
			errs = append(errs, field.Invalid(path.Child("cron"), written.Cron, why))
		}
		if why := zoneAmbiguity(w.zone); why != "" {
			errs = append(errs, field.Invalid(path.Child("timeZone"), written.TimeZone, why))
		}
	}
	return errs
}

// steppedWeekday is a step from a single weekday, as in Mon/2.
var steppedWeekday = regexp.MustCompile(`(^|,)\w+/`)

func (s cronSpec) ambiguity(fields []string) string {
	if len(fields) != len(cronFields) { // A window with dates.
		return ""
	}
	weekday, _, _ := strings.Cut(fields[weekdayField], "#")
	days := steps.ReplaceAllString(weekday, "")
	switch {
	case s.eitherDay:
		return `starts on each of these days of the month, and also on each of these weekdays; for the first Monday write ` +
			`"0 4 * * Mon#1", and for both kinds of days write two windows`
	case steppedWeekday.MatchString(weekday):
		return `a step counts days, and not weeks; list the weekdays, or write two windows such as "0 4 * * Mon#1" and "0 4 * * Mon#3"`
	case fields[dayField] == "?" && strings.ContainsAny(days, "1234567") && !strings.Contains(days, "0"):
		return "tools that need a ? count Sunday as 1, and KICK counts it as 0; write the names of the weekdays, such as Mon-Fri"
	default:
		return ""
	}
}

var steps = regexp.MustCompile(`/\d+`)

func zoneAmbiguity(zone *time.Location) string {
	switch name := zone.String(); {
	case name == "EST":
		return "has no daylight saving time; write America/New_York, or America/Panama to do without it"
	case name == "MST":
		return "has no daylight saving time; write America/Denver, or America/Phoenix to do without it"
	case strings.HasPrefix(name, "Etc/GMT") && strings.ContainsAny(name, "123456789"):
		return "has the opposite sign, and means UTC" + epoch.In(zone).Format("-07:00") +
			"; name a city, such as Europe/Berlin, or write the window in UTC"
	default:
		return ""
	}
}
