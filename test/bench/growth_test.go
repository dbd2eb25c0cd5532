package main

import (
	"testing"
	"time"
)

func TestQueueingIsNotExtrapolated(t *testing.T) {
	queued := checkpoint{resourceUse: resourceUse{30 * time.Second, 12000}, succeeded: 100}
	last := checkpoint{resourceUse: resourceUse{33 * time.Second, 14400}, succeeded: 400}
	want := resourceUse{39 * time.Second, 19200}
	if got := extrapolate(queued, last, 1000); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestACostThatGrowsMissesItsTarget(t *testing.T) {
	small := newReport(scaled(1), "")
	large := newReport(scaled(10), "")
	small.addCost("first start", "workload", resourceUse{time.Second, 600}, 100)
	large.addCost("first start", "workload", resourceUse{13 * time.Second, 7000}, 1000)
	large.addGrowth(small)
	if len(large.Rows) != 4 {
		t.Fatalf("there are %d rows, want two costs and two ratios", len(large.Rows))
	}
	cpu := large.Rows[2]
	calls := large.Rows[3]
	if cpu.Met() || !calls.Met() {
		t.Errorf("CPU has grown %.2f times and API calls %.2f times, but met is %t and %t", cpu.Measured, calls.Measured, cpu.Met(), calls.Met())
	}
}
