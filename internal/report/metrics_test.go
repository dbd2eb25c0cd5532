package report

import (
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

func TestASumOfTimesNeverFalls(t *testing.T) {
	registry := prometheus.NewPedanticRegistry()
	metrics := NewMetrics(registry)
	metrics.Stamped(-4 * time.Minute) // Asked for by a person whose clock is ahead.
	metrics.Completed(-time.Second)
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
