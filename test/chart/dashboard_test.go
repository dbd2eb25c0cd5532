package chart

import (
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/prometheus/promql"
	corev1 "k8s.io/api/core/v1"
)

// panel is a panel or a row of the dashboard.
type panel struct {
	Type, Title string
	Targets     []struct {
		Expr    string
		Instant bool
	}
	FieldConfig struct {
		Defaults struct {
			Thresholds struct{ Steps []threshold }
		}
	}
}

type threshold struct {
	Color string
	Value float64
}

// panels returns the panels of the rendered dashboard by title, without the rows.
func panels(t *testing.T, values string) map[string]panel {
	t.Helper()
	board := only(t, standard(overlay(t, monitored, values)).mustRender(t), anyOf[*corev1.ConfigMap])
	if board.Labels["grafana_dashboard"] != "1" {
		t.Errorf("labels are %v", board.Labels)
	}
	var dashboard struct{ Panels []panel }
	if err := json.Unmarshal([]byte(board.Data["kick.json"]), &dashboard); err != nil {
		t.Fatal(err)
	}
	all := map[string]panel{}
	for _, p := range dashboard.Panels {
		if _, twice := all[p.Title]; twice {
			t.Errorf("two panels have the title %q", p.Title)
		}
		if p.Type != "row" {
			all[p.Title] = p
		}
	}
	return all
}

// interpolate fills in the variables as Grafana does.
func interpolate(query, workloadNamespace string) string {
	return strings.NewReplacer(
		"$__rate_interval", "5m", "$__interval", "5m", "$namespace", ".*", "$workload_namespace", workloadNamespace,
	).Replace(query)
}

// evaluate asks Prometheus's own engine after an hour of the series.
func evaluate(t *testing.T, query, series string) (values []float64) {
	t.Helper()
	engine := promql.NewEngine(promql.EngineOpts{MaxSamples: 10_000, Timeout: time.Minute, LookbackDelta: 5 * time.Minute, Parser: promQL})
	defer func() { _ = engine.Close() }()
	asked, err := engine.NewInstantQuery(t.Context(), minuteSeries(t, series), nil, query, time.Unix(3600, 0))
	if err != nil {
		t.Fatal(err)
	}
	defer asked.Close()
	vector, err := asked.Exec(t.Context()).Vector()
	if err != nil {
		t.Fatal(err)
	}
	for _, sample := range vector {
		values = append(values, sample.F)
	}
	return values
}

// idleSeries is an hour of a KICK that has nothing to do, without the metrics that begin with one of the prefixes.
func idleSeries(t *testing.T, without ...string) string {
	t.Helper()
	scraped, err := os.ReadFile("testdata/idle.metrics")
	if err != nil {
		t.Fatal(err)
	}
	var series strings.Builder
	for line := range strings.Lines(string(scraped)) {
		if !slices.ContainsFunc(append(without, "#"), func(prefix string) bool { return strings.HasPrefix(line, prefix) }) {
			fmt.Fprintf(&series, "%sx60\n", strings.TrimSpace(line))
		}
	}
	return series.String()
}

func TestTheDashboardUsesExistingMetrics(t *testing.T) {
	metrics := exported(t)
	shown := map[string]bool{}
	for title, p := range panels(t, "{}") {
		if len(p.Targets) == 0 {
			t.Errorf("panel %q shows nothing", title)
		}
		for _, target := range p.Targets {
			query := interpolate(target.Expr, ".*")
			expectExported(t, query, metrics)
			for name := range metrics {
				shown[name] = shown[name] || strings.Contains(query, name+"{")
			}
			if p.Type == "stat" && !target.Instant {
				t.Errorf("panel %q would keep showing a value that is gone", title)
			}
		}
	}
	for name := range metrics {
		if !shown[name] && !strings.HasSuffix(name, "_sum") && !strings.HasSuffix(name, "_count") {
			t.Errorf("no panel shows %s", name)
		}
	}
}

// Only a percentile of no observations may be NaN, which is a gap in a graph.
func TestTheDashboardOfAHealthyClusterHasData(t *testing.T) {
	all := panels(t, "{}")
	for name, series := range map[string]string{"with webhooks": idleSeries(t), "without webhooks": idleSeries(t, "kick_admission_")} {
		for title, p := range all {
			numbers := 0
			for _, target := range p.Targets {
				values := evaluate(t, interpolate(target.Expr, "shop"), series)
				switch {
				case len(values) == 0:
					t.Errorf("%s: panel %q has no data for %s", name, title, target.Expr)
				case !slices.ContainsFunc(values, math.IsNaN):
					numbers++
				case !strings.HasPrefix(target.Expr, "histogram_quantile("):
					t.Errorf("%s: panel %q gets NaN for %s", name, title, target.Expr)
				}
			}
			if numbers == 0 {
				t.Errorf("%s: panel %q shows no number", name, title)
			}
		}
	}
}

func TestTheDashboardDoesNotLookHealthyWithoutKICK(t *testing.T) {
	for title, p := range panels(t, "{}") {
		for _, target := range p.Targets {
			var want []float64
			if title == "Leaders" {
				want = []float64{0}
			}
			if got := evaluate(t, interpolate(target.Expr, ".*"), "up 0x60"); !slices.Equal(got, want) {
				t.Errorf("panel %q shows %v, want %v", title, got, want)
			}
		}
	}
}

func TestTheDashboardCounts(t *testing.T) {
	const busy = `kick_build_info{pod="a"} 1x60
		kick_requests{pod="a",phase="Succeeded"} 900x60
		kick_requests{pod="a",phase="WaitingForGate"} 5x60
		kick_requests{pod="b",phase="WaitingForGate"} 5x60
		kick_namespace_requests{pod="a",workload_namespace="shop",phase="WaitingForGate"} 2x60
		kick_namespace_requests{pod="b",workload_namespace="shop",phase="WaitingForGate"} 2x60
		kick_namespace_requests{pod="a",workload_namespace="mail",phase="WaitingForGate"} 3x60
		kick_namespace_requests{pod="a",workload_namespace="mail",phase="Failed"} 1x60
		kick_restarts_total{pod="steady",kind="Deployment",outcome="stamped"} 7x57 8x2
		kick_restarts_total{pod="restarted",kind="Deployment",outcome="stamped"} 90x57 0 2 2
		kick_restarts_total{pod="new",kind="Deployment",outcome="stamped"} _x58 0 4 4`
	all := panels(t, "{}")
	for _, tc := range []struct {
		title, workloadNamespace string
		want                     float64
	}{
		{"Open", ".*", 5},
		{"Open", "shop", 2},
		{"Failed", "shop", 0},
		{"Failed", "(shop|mail)", 1},
		{"Open requests, by phase", ".*", 5},
		{"Restarts started", ".*", 7},
	} {
		got := evaluate(t, interpolate(all[tc.title].Targets[0].Expr, tc.workloadNamespace), busy)
		if !slices.Equal(got, []float64{tc.want}) {
			t.Errorf("panel %q shows %v for %s, want %v", tc.title, got, tc.workloadNamespace, tc.want)
		}
	}
}

func TestTheDashboardWarnsWhenTheAlertsDo(t *testing.T) {
	const day = 24 * 3600
	for values, want := range map[string]struct{ waiting, certificate float64 }{
		"{}": {3 * day, 14 * day},
		`metrics: {prometheusRule: {waitingHours: 336, certificateDays: 3}}`: {14 * day, 3 * day},
	} {
		all := panels(t, values)
		for title, steps := range map[string][]threshold{
			"Oldest waiting":          {{"green", 0}, {"orange", want.waiting}},
			"Oldest in any namespace": {{"green", 0}, {"orange", want.waiting}},
			"Certificate valid for":   {{"red", 0}, {"green", want.certificate}},
		} {
			if got := all[title].FieldConfig.Defaults.Thresholds.Steps; !slices.Equal(got, steps) {
				t.Errorf("%s: panel %q has the thresholds %v, want %v", values, title, got, steps)
			}
		}
	}
}
