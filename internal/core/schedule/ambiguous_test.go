package schedule

import (
	"strings"
	"testing"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
)

func TestOnlyWindowsThatMisleadAreAmbiguous(t *testing.T) {
	for written, want := range map[[2]string]string{
		{"0 8 1-7 * 1", ""}: "Mon#1", {"0 8 */2 * Mon", ""}: "two windows", {"0 4 * * Mon/2", ""}: "not weeks", {"0 4 * * 0,1/2", ""}: "not weeks",
		{"0 4 ? * 2-6", ""}: "Sunday as 1", {"@daily", "est"}: "America/New_York", {"@daily", "MST"}: "America/Denver",
		{"@daily", "Etc/GMT+1"}: "UTC-01:00", {"@daily", "Etc/GMT-10"}: "UTC+10:00",

		{"* 9-17 * * *", ""}: "", {"0 4 * * 2-6", ""}: "", {"0 4 ? * Mon-Fri/2", ""}: "", {"0 4 ? * 0-4", ""}: "", {"0 4 1 * ?", ""}: "",
		{"0 4 * * 1-5/2", ""}: "", {"0 4 ? * SUN#2", ""}: "", {"@weekly", "CET"}: "", {"@daily", "Etc/GMT+0"}: "", {"@daily", "EST5EDT"}: "",
	} {
		window := v1alpha1.Window{Kind: v1alpha1.WindowAllow, Cron: written[0], Duration: "1h", TimeZone: written[1]}
		if _, errs := parseWindow(window, nil); errs != nil {
			t.Errorf("%q is invalid: %v", written, errs)
		}
		errs := Ambiguous([]v1alpha1.Window{window})
		if (errs == nil) != (want == "") {
			t.Errorf("%q: got %v, want %q", written, errs, want)
		} else if errs != nil && !strings.Contains(errs[0].Detail, want) {
			t.Errorf("%q: got %v, want %q", written, errs, want)
		}
	}
}

func TestAWeekdayWithANumberStartsOnceAMonth(t *testing.T) {
	for expression, want := range map[string]int{"0 8 * * Mon#1": 12, "0 8 ? * friday#5": 5, "0 8 * Jan Sun#2": 1, "0 8 1-7 * 1": 124} {
		spec, err := parseCron(expression)
		if err != nil {
			t.Fatal(err)
		}
		starts := 0
		for at := spec.next(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)); at.Year() == 2027; at = spec.next(at) {
			starts++
		}
		if starts != want {
			t.Errorf("%s starts %d times in 2027, want %d", expression, starts, want)
		}
	}
	for _, expression := range []string{"0 8 * * 6#3", "0 8 * * Mon#6", "0 8 1 * Mon#1", "0 8 * * Mon#1,Mon#3", "0 8 * * Mon-Fri#1"} {
		if _, err := parseCron(expression); err == nil || !strings.Contains(err.Error(), "Sun#2") {
			t.Errorf("%s: got %v", expression, err)
		}
	}
}
