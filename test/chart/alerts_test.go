package chart

import (
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/rulefmt"
	"github.com/prometheus/prometheus/promql"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// alerts are the rules as Prometheus reads them.
func alerts(t *testing.T, values string) map[string]rulefmt.Rule {
	t.Helper()
	all := standard(values).mustRender(t)
	rules := only(t, all, func(u *unstructured.Unstructured) bool { return u.GetKind() == "PrometheusRule" })
	text, err := yaml.Marshal(rules.Object["spec"])
	if err != nil {
		t.Fatal(err)
	}
	groups, errs := rulefmt.Parse(text, false, model.LegacyValidation, promQL, slog.New(slog.DiscardHandler))
	if len(errs) > 0 {
		t.Fatalf("%v in\n%s", errs, text)
	}
	found := map[string]rulefmt.Rule{}
	for _, group := range groups.Groups {
		for _, rule := range group.Rules {
			found[rule.Alert] = rule
		}
	}
	return found
}

func TestAlertsUseExistingMetrics(t *testing.T) {
	metrics := exported(t)
	// Every Go program serves the first three, and kube-state-metrics the others.
	metrics["process_start_time_seconds"] = nil
	metrics["go_gc_heap_live_bytes"] = nil
	metrics["go_gc_gomemlimit_bytes"] = nil
	metrics["kube_pod_container_status_restarts_total"] = []string{"pod", "container"}
	metrics["kube_pod_container_status_last_terminated_reason"] = []string{"pod", "container", "reason"}
	for name, rule := range alerts(t, monitored) {
		t.Run(name, func(t *testing.T) { expectExported(t, rule.Expr, metrics) })
	}
}

func TestEveryAlertIsExplained(t *testing.T) {
	page, err := os.ReadFile("../../docs/operations.md")
	if err != nil {
		t.Fatal(err)
	}
	for name, rule := range alerts(t, monitored) {
		anchor := "#" + strings.ToLower(name)
		if !strings.HasSuffix(rule.Annotations["runbook_url"], "docs/operations.md"+anchor) {
			t.Errorf("%s: its runbook is at %s", name, rule.Annotations["runbook_url"])
		}
		if !strings.Contains(string(page), "\n### "+name+"\n") {
			t.Errorf("%s has no paragraph in docs/operations.md", name)
		}
		if rule.Annotations["summary"] == "" || rule.Labels["severity"] == "" {
			t.Errorf("%s has no summary or no severity", name)
		}
	}
}

// For each alert: series at whose end the alert fires, and series at whose end it does not, with one sample a minute. The series of two
// replicas count as one.
var alertCases = map[string]struct{ values, bad, good string }{
	"KickNoLeader": {
		bad:  `kick_leader{pod="a",namespace="kick-system"} 0x60`,
		good: `kick_leader{pod="a",namespace="kick-system"} 0x60` + "\n" + `kick_leader{pod="b",namespace="kick-system"} 1x60`,
	},
	"KickNoLeader, nothing is scraped": {
		bad:  `up{namespace="kick-system"} 0x60`,
		good: `kick_leader{pod="a",namespace="kick-system"} 1x60`,
	},
	"KickNoLeader, of one of two releases": {
		bad:  `kick_leader{namespace="kick-system"} 0x60` + "\n" + `kick_leader{namespace="l"} 1x60`,
		good: `kick_leader{namespace="kick-system"} 1x60` + "\n" + `kick_leader{namespace="l"} 0x60`,
	},
	"KickWebhookCertificateExpires": { // at 3600 seconds
		bad:  `kick_webhook_certificate_expiry_timestamp_seconds{pod="a"} 1209600x60`,
		good: `kick_webhook_certificate_expiry_timestamp_seconds{pod="a"} 1213201x60`,
	},
	"KickWebhookCertificateExpires, a day before": {
		values: `metrics: {prometheusRule: {certificateDays: 1}}`,
		bad:    `kick_webhook_certificate_expiry_timestamp_seconds{pod="a"} 86400x60`,
		good:   `kick_webhook_certificate_expiry_timestamp_seconds{pod="a"} 1209600x60`,
	},
	"KickLedgerWriteErrors": {
		bad:  `kick_ledger_write_errors_total{pod="a"} 0x50 1+1x10`,
		good: `kick_ledger_write_errors_total{pod="a"} 0+1x20 20x40`,
	},
	"KickCannotProcessChanges": {
		bad:  `kick_namespace_oldest_unprocessed_seconds{pod="a",workload_namespace="shop"} _x55 30+60x5`,
		good: `kick_namespace_oldest_unprocessed_seconds{pod="a",workload_namespace="shop"} 40x60`,
	},
	"KickMemoryNearLimit":                     {bad: memoryUse("kick", 751), good: memoryUse("kick", 750)},
	"KickMemoryNearLimit, of another program": {bad: memoryUse("kick", 999), good: memoryUse("other", 999)},
	"KickOutOfMemory": {
		bad:  lastTermination("kick-7d4b-x", "OOMKilled", "0x50 1x10"),
		good: lastTermination("kick-7d4b-x", "Error", "0x50 1x10"),
	},
	"KickOutOfMemory, long ago": {
		bad:  lastTermination("kick-7d4b-x", "OOMKilled", "0+1x60"),
		good: lastTermination("kick-7d4b-x", "OOMKilled", "0x10 1x50"),
	},
	"KickOutOfMemory, of another program": {
		bad:  lastTermination("kick-7d4b-x", "OOMKilled", "0+1x60"),
		good: lastTermination("other-7d4b-x", "OOMKilled", "0+1x60"),
	},
	"KickNewPodsCrash": {
		bad:  `kick_namespace_restarts_crashing{pod="a"} 0x59 1`,
		good: `kick_namespace_restarts_crashing{pod="a"} 1x30 0x30`,
	},
	"KickRestartFailed": {
		bad:  `kick_namespace_requests{phase="Failed",pod="a"} 0x59 1`,
		good: `kick_namespace_requests{phase="Failed",pod="a"} 0x60` + "\n" + `kick_namespace_requests{phase="Executing",pod="a"} 1x60`,
	},
	"KickWorkloadDown": {
		bad:  `kick_namespace_workloads_down{pod="a"} 1x60`,
		good: `kick_namespace_workloads_down{pod="a"} 1x30 0x30`,
	},
	"KickNotificationsNotDelivered, dropped": {
		bad:  `kick_notifications_total{outcome="dropped",pod="a"} 0x5 1x10 2x45`,
		good: `kick_notifications_total{outcome="dropped",pod="a"} 0x5 1x55` + "\n" + `kick_notifications_total{outcome="delivered",pod="a"} 0+1x60`,
	},
	"KickRequestStalled": {
		bad:  `kick_namespace_requests_stalled{pod="a"} 1x60`,
		good: `kick_namespace_requests_stalled{pod="a"} 0x60`,
	},
	"KickRequestWaitsTooLong": {
		bad:  `kick_namespace_oldest_waiting_seconds{pod="a"} 259201x60`,
		good: `kick_namespace_oldest_waiting_seconds{pod="a"} 259200x60` + "\n" + `kick_namespace_oldest_waiting_seconds{pod="b"} 259200x60`,
	},
	"KickRequestWaitsTooLong, an hour": {
		values: `metrics: {prometheusRule: {waitingHours: 1}}`,
		bad:    `kick_namespace_oldest_waiting_seconds{pod="a"} 3601x60`,
		good:   `kick_namespace_oldest_waiting_seconds{pod="a"} 3599x60`,
	},
	"KickNotificationsNotDelivered": {
		bad:  `kick_notifications_pending{pod="a"} 3x60`,
		good: `kick_notifications_pending{pod="a"} 0x60`,
	},
	"KickPolicyNotInForce": {
		bad:  `kick_policies{ready="False",pod="a"} 1x60`,
		good: `kick_policies{ready="True",pod="a"} 9x60` + "\n" + `kick_policies{ready="Unknown",pod="a"} 1x60`,
	},
}

// memoryUse is the series of a program whose garbage fills a GOMEMLIMIT of 1000 bytes. The job of KICK is kick.
func memoryUse(job string, liveBytes int) string {
	return fmt.Sprintf(`kick_build_info{job="kick",instance="a",version="1"} 1x60
		go_gc_gomemlimit_bytes{job=%[1]q,instance="a"} 1000x60
		process_resident_memory_bytes{job=%[1]q,instance="a"} 1100x60
		go_gc_heap_live_bytes{job=%[1]q,instance="a"} %[2]dx60`, job, liveBytes)
}

// lastTermination is what kube-state-metrics shows of a container that has restarted.
func lastTermination(pod, reason, restarts string) string {
	container := fmt.Sprintf(`namespace="kick-system",pod=%q,container="manager"`, pod)
	return fmt.Sprintf(`kube_pod_container_status_last_terminated_reason{%[1]s,reason=%[2]q} 1x60
		kube_pod_container_status_restarts_total{%[1]s} %[3]s`, container, reason, restarts)
}

func TestAlertsFireWhenTheyShould(t *testing.T) {
	tested := map[string]bool{}
	for name, c := range alertCases {
		alert, _, _ := strings.Cut(name, ",")
		tested[alert] = true
		t.Run(name, func(t *testing.T) {
			rule, exists := alerts(t, overlay(t, monitored, c.values))[alert]
			if !exists {
				t.Fatal("there is no such alert")
			}
			if len(firing(t, rule.Expr, c.bad)) == 0 {
				t.Errorf("%s does not fire for\n%s", rule.Expr, c.bad)
			}
			if len(firing(t, rule.Expr, c.good)) > 0 {
				t.Errorf("%s fires for\n%s", rule.Expr, c.good)
			}
		})
	}
	for name := range alerts(t, monitored) {
		if !tested[name] {
			t.Errorf("alert %s has no row in this test", name)
		}
	}
}

func TestAlertsAboutRequestsNameTheTeam(t *testing.T) {
	plain := alerts(t, monitored)
	routed := alerts(t, overlay(t, monitored, `metrics: {prometheusRule: {routeToTeams: true}}`))
	for _, name := range []string{"KickNewPodsCrash", "KickRestartFailed", "KickWorkloadDown", "KickRequestStalled", "KickRequestWaitsTooLong"} {
		of := func(team string) string {
			return strings.Replace(alertCases[name].bad, "{", `{namespace="k",workload_namespace="`+team+`",`, 1)
		}
		want := []string{`{namespace="k", workload_namespace="mail"}`, `{namespace="k", workload_namespace="shop"}`}
		if got := firing(t, plain[name].Expr, of("shop")+"\n"+of("mail")); !slices.Equal(got, want) {
			t.Errorf("%s fires for %v, want %v", name, got, want)
		}
		if plain[name].Labels["namespace"] != "" || routed[name].Labels["namespace"] != "{{ $labels.workload_namespace }}" {
			t.Errorf("%s has the labels %v, and %v with routeToTeams", name, plain[name].Labels, routed[name].Labels)
		}
	}
}

// firing asks Prometheus's own engine after an hour of the series, and returns the labels of each alert.
func firing(t *testing.T, query, series string) []string {
	t.Helper()
	asked, err := newEngine(t).NewInstantQuery(t.Context(), minuteSeries(t, series), nil, query, time.Unix(3600, 0))
	if err != nil {
		t.Fatal(err)
	}
	defer asked.Close()
	vector, err := asked.Exec(t.Context()).Vector()
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, sample := range vector {
		found = append(found, sample.Metric.String())
	}
	slices.Sort(found)
	return found
}

func newEngine(t *testing.T) *promql.Engine {
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 10_000, Timeout: time.Minute, LookbackDelta: 5 * time.Minute, Parser: promQL})
	t.Cleanup(func() { _ = engine.Close() })
	return engine
}
