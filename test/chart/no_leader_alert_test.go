package chart

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/rulefmt"
)

// In these courses, "." is the leader, "X" is a standby, and "_" is a replica that is down, and then starts again.
func TestNoLeaderOverTime(t *testing.T) {
	const never = courseMinutes
	repeat := func(minutes string) string { return strings.Repeat(minutes, courseMinutes) }
	rules := map[string]rulefmt.Rule{"kick-system": alerts(t, monitored)["KickNoLeader"], "elsewhere": noLeaderOfRuleFile(t)}
	for name, tc := range map[string]struct {
		course
		firesFrom int
	}{
		"a healthy pair":                        {course{".", "X"}, never},
		"a new leader":                          {course{"....._", "XXXXXXX."}, never},
		"two minutes without a replica":         {course{"..__.", "_"}, never},
		"a standby in a crash loop":             {course{".." + repeat("___X"), "X_"}, 7},
		"leaders that crash at once":            {course{".." + repeat("_____."), "X" + repeat("___.__")}, 7},
		"a leader that crashes after a minute":  {course{".." + repeat("___.."), "_"}, 7},
		"replicas that are never scraped again": {course{".._", "X_"}, 7},
		"replicas that have never been scraped": {course{"_", "_"}, 5},
	} {
		for namespace, rule := range rules {
			t.Run(name+"/"+namespace, func(t *testing.T) {
				series := tc.series(namespace, alertSignals[rule.Alert].signals) + tc.startTimes(namespace)
				expectFiringFrom(t, tc.firesFrom, timeline(t, rule, series))
			})
		}
	}
}

func TestNoLeaderIsSilentIfOnlyScrapesFail(t *testing.T) {
	rule := alerts(t, monitored)["KickNoLeader"]
	rarelyScraped := course{strings.Repeat(".__", courseMinutes), "X"}.series("kick-system", alertSignals[rule.Alert].signals)
	expectSilence(t, timeline(t, rule, rarelyScraped+course{".", "X"}.startTimes("kick-system")))
}

// absent() returns no labels here, and Alertmanager routes by namespace.
func TestNoLeaderNamesTheNamespaceOfItsRelease(t *testing.T) {
	if got := alerts(t, monitored)["KickNoLeader"].Labels["namespace"]; got != "kick-system" {
		t.Errorf("the label namespace is %q", got)
	}
}

func noLeaderOfRuleFile(t *testing.T) rulefmt.Rule {
	t.Helper()
	file, errs := rulefmt.ParseFile(chartDir+"/files/alerts.yaml", false, model.LegacyValidation, promQL, slog.New(slog.DiscardHandler))
	if len(errs) > 0 || file.Groups[0].Rules[0].Alert != "KickNoLeader" {
		t.Fatalf("alerts.yaml does not begin with KickNoLeader: %v", errs)
	}
	return file.Groups[0].Rules[0]
}

// startTimes has a process start half a minute before the first scrape after each gap.
func (c course) startTimes(namespace string) string {
	var text strings.Builder
	for pod, scrapes := range map[string]string{"kick-a": c.a, "kick-b": c.b} {
		fmt.Fprintf(&text, "process_start_time_seconds{namespace=%q,pod=%q,instance=%[2]q}", namespace, pod)
		startedAt := -3600
		for minute := range courseMinutes {
			if scrapes[min(minute, len(scrapes)-1)] == '_' {
				startedAt = 60*minute + 30
				text.WriteString(" stale")
			} else {
				fmt.Fprintf(&text, " %d", startedAt)
			}
		}
		text.WriteString("\n")
	}
	return text.String()
}
