package report

import (
	"maps"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestNegativeDurationsCountAsZero(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	metrics := NewMetrics(registry)
	metrics.RecordRestartDelay(-4 * time.Minute) // Requested by a user whose clock is ahead.
	metrics.RecordRolloutDuration(-time.Second)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for _, family := range families {
		if family.GetType().String() != "HISTOGRAM" {
			continue
		}
		seen++
		if times := family.GetMetric()[0].GetHistogram(); times.GetSampleSum() < 0 || times.GetSampleCount() != 1 {
			t.Errorf("%s counts %d with the sum %g", family.GetName(), times.GetSampleCount(), times.GetSampleSum())
		}
	}
	if seen != 2 {
		t.Errorf("%d histograms", seen)
	}
}

func TestEverySeriesOfACounterStartsAtZero(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	NewMetrics(registry)
	NewAdmission(registry).InitWebhook("guard.kick.dev")
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	zeros := map[string]int{}
	for _, family := range families {
		for _, series := range family.GetMetric() {
			if counter := series.GetCounter(); counter != nil && counter.GetValue() == 0 && len(series.GetLabel()) > 0 {
				zeros[family.GetName()]++
			}
		}
	}
	want := map[string]int{"kick_restarts_total": 4 * 4, "kick_notifications_total": 4 * 3, "kick_observations_total": 6, "kick_admission_total": 4}
	if !maps.Equal(zeros, want) {
		t.Errorf("the series at zero are %v, want %v", zeros, want)
	}
}
