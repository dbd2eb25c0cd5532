package main

import (
	"os"
	"testing"
	"time"
)

func TestPercentiles(t *testing.T) {
	values := []time.Duration{4, 1, 3, 2}
	for percent, want := range map[float64]time.Duration{50: 2, 75: 3, 99: 4, 100: 4, 1: 1} {
		if got := percentile(values, percent); got != want {
			t.Errorf("percentile %v is %v, want %v", percent, got, want)
		}
	}
	if got := percentile(nil, 50); got != 0 {
		t.Errorf("the percentile of nothing is %v", got)
	}
}

func TestUsageOfThisProcess(t *testing.T) {
	if _, err := os.Stat("/proc/self/status"); err != nil {
		t.Skip("no /proc on this platform")
	}
	usage, err := usageOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	if usage.RSS < 1<<20 || usage.PeakRSS < usage.RSS {
		t.Errorf("usage %+v", usage)
	}
}
