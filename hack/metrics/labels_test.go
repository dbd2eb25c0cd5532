package main

import (
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/kick-dev/kick/internal/report"
)

// Every series of a counter starts at zero, so a new registry has all values of the counters' labels.
func TestThePageHasEveryLabelValueOfTheCounters(t *testing.T) {
	written, err := page("../..")
	if err != nil {
		t.Fatal(err)
	}
	_, values, _ := strings.Cut(written.String(), "## Label values")
	registry := prometheus.NewRegistry()
	report.NewMetrics(registry)
	report.NewAdmission(registry).InitWebhook("guard.kick.dev")
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, family := range families {
		for _, series := range family.GetMetric() {
			for _, label := range series.GetLabel() {
				if !strings.Contains(values, "`"+label.GetValue()+"`") {
					t.Errorf("the page lacks %s{%s=%q}", family.GetName(), label.GetName(), label.GetValue())
				}
			}
		}
	}
}

func TestALabelWithoutADescriptionIsAnError(t *testing.T) {
	if err := checkLabels([]metric{{name: "kick_new_total", labels: []string{"kind", "outcome"}}}); err == nil {
		t.Error("the label outcome of a new metric was accepted")
	}
}
