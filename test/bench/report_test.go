package main

import (
	"testing"
	"time"
)

func TestTargetsOfTimeGrowOnlyOnASlowerMachine(t *testing.T) {
	report := newReport(Shape{}, "")
	report.add("adoption", "until every workload is settled", 25, "s").within(20, PercentileMedian)
	report.add("1 change", "p99", 70, "ms").within(40, PercentileTail)
	report.add("1 change", "requests", 15, "").atMost(14)
	report.add("fan-out", "last stamp", 4, "s").within(5, PercentileMedian)
	met := func(when string, want ...bool) {
		t.Helper()
		for i, row := range report.Rows {
			if row.Met() != want[i] {
				t.Errorf("%s: %s, %s: met is %t", when, row.Phase, row.Measure, row.Met())
			}
		}
	}
	met("without the reference", false, false, false, true)
	report.scaleTargets(Latencies{P50: 12 * time.Millisecond, P99: 19 * time.Millisecond})
	met("with a slower median", true, false, false, true)
	report.scaleTargets(Latencies{P50: 4 * time.Millisecond, P99: 38 * time.Millisecond})
	met("with a faster median and a slower tail", false, true, false, true)
}
