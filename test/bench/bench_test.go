//go:build cluster

package main

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestMain(m *testing.M) {
	if isBareWebhook() {
		return
	}
	os.Exit(m.Run())
}

// The counts hold on a cluster of any size, and on a machine of any speed.
func TestKickAsksLittleOfTheAPIServer(t *testing.T) {
	if _, err := os.Stat("../../bin/manager"); err != nil {
		t.Fatal("run `make build`, or `make test-bench`, which does: ", err)
	}
	// The release records are large, so caching their contents would show.
	o, err := parseOptions([]string{
		"-scale=0.01", "-repeat=4", "-idle=5s", "-release-bytes=500000",
		"-phases=" + everyPhaseBut("big-secret", "commands", "peer", "slow", widePhase),
	})
	if err != nil {
		t.Fatal(err)
	}
	var progress strings.Builder
	report, err := measure(t.Context(), o, &progress, &progress)
	t.Log(progress.String())
	if err != nil {
		t.Fatal(err)
	}
	shape := report.Shape
	workloads := shape.Workloads()
	namespaces := shape.Namespaces + 1
	for _, tc := range []struct {
		what        string
		got, atMost int
	}{
		{"adoption: reads of sources", report.Traffic["adoption"].SourceReads(), shape.Sources() + keyReads},
		{"adoption: writes of requests", report.Traffic["adoption"].of("kickrequests"), 2 * workloads},
		{"adoption: writes of the ledger", report.Traffic["adoption"].of("kickledgers"), 3 * namespaces},
		{"restart: reads of sources", report.Traffic["restart"].SourceReads(), keyReads},
		{"restart: writes", report.Traffic["restart"].Writes(), 0},
		{"standby: writes", report.Traffic["standby"].Writes(), 0},
		{"one change, one consumer: requests", report.Traffic["change"].Total(), requestsPerChange * o.repeat},
		{"one change, many consumers: requests", report.Traffic["fan-out"].Total(), requestsPerConsumer*shape.Sharers + 10},
		{"defaults, one change: requests", report.Traffic["defaults/change"].Total(), (requestsPerChange + 1) * o.repeat},
		{"outage: reads of sources", report.Traffic["outage"].SourceReads(), shape.Missed + keyReads},
		{"metadata touches: reads", report.Traffic["touches"].Reads(), shape.Touches},
		{"metadata touches: writes", report.Traffic["touches"].Writes(), namespaces},
		{"deploys: restarts", report.Traffic["deploys"].restarts(), 0},
		{"deploys: requests", report.Traffic["deploys"].Total(), requestsPerDeploy * shape.Burst},
		{"deploys: status writes", report.Traffic["deploys"].of("kickrequests"), statusWritesPerDeploy * shape.Burst},
		{"idle: requests", report.Traffic["idle"].Total(), 0},
	} {
		if tc.got > tc.atMost {
			t.Errorf("%s: %d, want at most %d", tc.what, tc.got, tc.atMost)
		}
	}
	if got := report.Traffic["burst"].restarts(); got < shape.Burst {
		t.Errorf("%d of %d restarts were counted", got, shape.Burst)
	}
	capped := slices.IndexFunc(report.Rows, func(r *Row) bool { return r.Measure == maxConcurrentRow })
	if capped < 0 || report.Rows[capped].Measured == 0 || !report.Rows[capped].Met() {
		t.Errorf("the limit on concurrent restarts was not kept, or not measured: row %d", capped)
	}
	// Caching the added contents would take a fifth more memory.
	grown := slices.IndexFunc(report.Rows, func(r *Row) bool { return r.Measure == growthAfterStart })
	if grown < 0 || report.Rows[grown].Measured > 10 {
		t.Errorf("memory grows with Secrets that nobody consumes, or was not measured: row %d", grown)
	}
}

func TestWideWorkloadsRestartOnceForAChange(t *testing.T) {
	o, err := parseOptions([]string{"-phases=wide", "-wide=daemonsets:2x5,deployments:2x5"})
	if err != nil {
		t.Fatal(err)
	}
	var progress strings.Builder
	report, err := measure(t.Context(), o, &progress, &progress)
	t.Log(progress.String())
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range o.wide {
		for step, restarts := range map[string]int{"first start": 0, "change": 2, "unready, first start": 0, "unready, change": 2} {
			traffic := report.Traffic[size.String()+", "+step]
			if traffic["patch "+size.resource] != restarts || traffic["list pods"] < size.workloads {
				t.Errorf("%s, %s: want %d restarts and a list of Pods for each workload, got %s", size, step, restarts, traffic)
			}
			if got := traffic.readsOf("nodes"); got > nodeReadsPerRestart*size.workloads {
				t.Errorf("%s, %s: %d reads of nodes", size, step, got)
			}
		}
	}
}

// everyPhaseBut lists all phases, including the optional ones, except the given ones.
func everyPhaseBut(left ...string) string {
	return strings.Join(slices.DeleteFunc(namesOf(phases), func(name string) bool { return slices.Contains(left, name) }), ",")
}
