package chart

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/rulefmt"
	promrules "github.com/prometheus/prometheus/rules"
)

// A course is an hour of scrapes of the replicas a and b, with one character a minute: "." is healthy, "X" is in trouble, and "_" is a
// failed scrape. The last character lasts until the end.
type course struct{ a, b string }

const courseMinutes = 60

// A signal is a series, with the values that it has when healthy and in trouble. For a counter, these are the increases.
type signal struct {
	name, labels     string
	healthy, trouble int
}

// alertSignals has the series of each alert, and the minutes of trouble after which the alert fires.
var alertSignals = map[string]struct {
	delay   int
	signals []signal
}{
	"KickNoLeader":                  {5, []signal{{name: "kick_leader", healthy: 1}}},
	"KickWebhookCertificateExpires": {10, []signal{{name: "kick_webhook_certificate_expiry_timestamp_seconds", healthy: 1e8}}},
	"KickLedgerWriteErrors":         {10, []signal{{name: "kick_ledger_write_errors_total", trouble: 1}}},
	"KickCannotProcessChanges":      {4, []signal{{name: "kick_namespace_oldest_unprocessed_seconds", trouble: 90}}},
	"KickNewPodsCrash":              {0, []signal{{name: "kick_namespace_restarts_crashing", trouble: 1}}},
	"KickRestartFailed":             {0, []signal{{name: "kick_namespace_requests", labels: `phase="Failed"`, trouble: 1}}},
	"KickWorkloadDown":              {11, []signal{{name: "kick_namespace_workloads_down", trouble: 1}}},
	"KickRequestStalled":            {15, []signal{{name: "kick_namespace_requests_stalled", trouble: 1}}},
	"KickRequestWaitsTooLong":       {5, []signal{{name: "kick_namespace_oldest_waiting_seconds", trouble: 1e6}}},
	"KickPolicyNotInForce":          {10, []signal{{name: "kick_policies", labels: `ready="False"`, trouble: 1}}},
	"KickNotificationsNotDelivered": {30, []signal{{name: "kick_notifications_pending", trouble: 1}}},
	"KickMemoryNearLimit": {5, []signal{
		{name: "go_gc_heap_live_bytes", healthy: 100, trouble: 900},
		{name: "go_gc_gomemlimit_bytes", healthy: 1000, trouble: 1000},
		{name: "kick_build_info", healthy: 1, trouble: 1},
	}},
	"KickOutOfMemory": {0, []signal{
		{name: "kube_pod_container_status_last_terminated_reason", labels: `container="manager",reason="OOMKilled"`, trouble: 1},
		{name: "kube_pod_container_status_restarts_total", labels: `container="manager"`, trouble: 1},
	}},
}

func TestAlertsOverTime(t *testing.T) {
	const start, remedy = 5, 45
	healthy := strings.Repeat(".", start)
	untilRemedy := healthy + strings.Repeat("X", remedy-start)
	for name, rule := range alerts(t, monitored) {
		alert, exists := alertSignals[name]
		if !exists {
			t.Fatalf("alert %s has no row in alertSignals", name)
		}
		play := func(t *testing.T, c course) string { return timeline(t, rule, c.series("kick-system", alert.signals)) }
		due := start + alert.delay
		t.Run(name+"/lasting trouble", func(t *testing.T) {
			expectFiringFrom(t, due, play(t, course{healthy + "X", "_"}))
		})
		t.Run(name+"/brief trouble", func(t *testing.T) {
			got := play(t, course{healthy + "X.", "_"})
			if firesAtOnce := alert.delay == 0; strings.Contains(got, "F") != firesAtOnce {
				t.Errorf("got %s with a delay of %d minutes", got, alert.delay)
			}
		})
		t.Run(name+"/gaps and a new leader", func(t *testing.T) {
			expectFiringFrom(t, due, play(t, course{healthy + strings.Repeat("XX__", courseMinutes), "_"}))
			// The memory of a replica does not pass to the next leader.
			if name != "KickMemoryNearLimit" {
				expectFiringFrom(t, due, play(t, course{untilRemedy + "_", strings.Repeat("_", remedy+1) + "X"}))
			}
		})
		t.Run(name+"/remedy", func(t *testing.T) {
			recovered := course{untilRemedy + ".", "_"}
			replaced := course{untilRemedy + "_", strings.Repeat("_", remedy) + "."}
			for _, c := range []course{recovered, replaced} {
				if got := play(t, c); got[remedy-1] != 'F' || strings.Contains(got[remedy+5:], "F") {
					t.Errorf("got %s, want the alert to resolve within five minutes after minute %d", got, remedy)
				}
			}
		})
	}
}

func TestSeparateMomentsOfTroubleDoNotAddUp(t *testing.T) {
	rules := alerts(t, monitored)
	moments := course{strings.Repeat("X..", courseMinutes), "."}
	for _, name := range []string{"KickRequestStalled", "KickPolicyNotInForce", "KickNotificationsNotDelivered", "KickMemoryNearLimit"} {
		t.Run(name, func(t *testing.T) {
			expectSilence(t, timeline(t, rules[name], moments.series("kick-system", alertSignals[name].signals)))
		})
	}
}

// The gauge is 0 before and after an outage, and during a healthy start.
func TestOnlyALastingOutageRaisesTheAlert(t *testing.T) {
	const name = "KickWorkloadDown"
	rule := alerts(t, monitored)[name]
	play := func(c course) string { return timeline(t, rule, c.series("kick-system", alertSignals[name].signals)) }
	for _, scrapes := range []string{"..XXXXXXXX.", strings.Repeat("X..", courseMinutes), strings.Repeat("XXXXX...", courseMinutes)} {
		expectSilence(t, play(course{scrapes, scrapes}))
	}
	crashLoop := ".." + strings.Repeat("XXXXX.", courseMinutes)
	expectFiringFrom(t, 13, play(course{crashLoop, crashLoop}))
	beforeHandover := ".." + strings.Repeat("X", 20)
	expectFiringFrom(t, 13, play(course{beforeHandover + "_", strings.Repeat("_", len(beforeHandover)) + ".X"}))
}

func expectSilence(t *testing.T, got string) {
	t.Helper()
	expectFiringFrom(t, courseMinutes, got)
}

func expectFiringFrom(t *testing.T, minute int, got string) {
	t.Helper()
	if want := strings.Repeat(".", minute) + strings.Repeat("F", courseMinutes-minute); got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

// series writes the course in the notation of minuteSeries.
func (c course) series(namespace string, signals []signal) string {
	var text strings.Builder
	for _, s := range signals {
		for pod, scrapes := range map[string]string{"kick-a": c.a, "kick-b": c.b} {
			fmt.Fprintf(&text, "%s{namespace=%q,pod=%q,instance=%q,%s}%s\n", s.name, namespace, pod, pod, s.labels, s.values(scrapes))
		}
	}
	return text.String()
}

func (s signal) values(scrapes string) string {
	var text strings.Builder
	current := 0
	for minute := range courseMinutes {
		if !strings.HasSuffix(s.name, "_total") {
			current = 0
		}
		switch scrapes[min(minute, len(scrapes)-1)] {
		case '.':
			current += s.healthy
		case 'X':
			current += s.trouble
		default:
			text.WriteString(" stale")
			continue
		}
		fmt.Fprintf(&text, " %d", current)
	}
	return text.String()
}

// timeline lets Prometheus's rule engine evaluate a rule once a minute. It returns "F" for each minute in which the alert fires, and "."
// for the others.
func timeline(t *testing.T, rule rulefmt.Rule, series string) string {
	t.Helper()
	expr, err := promQL.ParseExpr(rule.Expr)
	if err != nil {
		t.Fatal(err)
	}
	alert := promrules.NewAlertingRule(rule.Alert, expr, time.Duration(rule.For), time.Duration(rule.KeepFiringFor),
		labels.FromMap(rule.Labels), labels.EmptyLabels(), labels.EmptyLabels(), "", true, slog.Default())
	query := promrules.EngineQueryFunc(newEngine(t), minuteSeries(t, series))
	states := []byte(strings.Repeat(".", courseMinutes))
	for minute := range states {
		now := time.Unix(int64(60*minute), 0)
		alert.SetEvaluationTimestamp(now)
		if _, err := alert.Eval(t.Context(), 0, now, query, nil, 0); err != nil {
			t.Fatal(err)
		}
		if alert.State() == promrules.StateFiring {
			states[minute] = 'F'
		}
	}
	return string(states)
}
