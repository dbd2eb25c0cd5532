// Package counters reads metrics in tests.
package counters

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// ByOutcome returns the values of a counter by its label outcome, without zeros.
func ByOutcome(t *testing.T, registry *prometheus.Registry, counter string) map[string]float64 {
	t.Helper()
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	outcomes := map[string]float64{}
	for _, family := range families {
		if family.GetName() != counter {
			continue
		}
		for _, metric := range family.GetMetric() {
			for _, label := range metric.GetLabel() {
				if label.GetName() == "outcome" && metric.GetCounter().GetValue() > 0 {
					outcomes[label.GetValue()] += metric.GetCounter().GetValue()
				}
			}
		}
	}
	return outcomes
}

// Gauge returns the value of a gauge.
func Gauge(t *testing.T, gauge prometheus.Gauge) float64 {
	t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(gauge)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	return families[0].GetMetric()[0].GetGauge().GetValue()
}
