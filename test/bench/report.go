package main

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"os"
	"slices"
	"strings"
	"time"
)

// Report is the outcome of a run, as it is written to the JSON file.
type Report struct {
	Shape   Shape                `json:"shape"`
	Version string               `json:"version"`
	Began   time.Time            `json:"began"`
	Rows    []*Row               `json:"rows"`
	Traffic map[string]Traffic   `json:"traffic"`
	Usage   map[string]Usage     `json:"usage"`
	Stamps  map[string]Latencies `json:"stamps,omitempty"`
	Costs   map[string]Cost      `json:"costs,omitempty"`
	// Adoption is the time from the first start until every workload is settled.
	Adoption time.Duration `json:"adoption"`
	// Others holds the latencies of other tools, by tool and phase.
	Others map[string]map[string]Latencies `json:"others,omitempty"`
}

// Latencies are the percentiles of the times from the answer to a source's change until a watch shows the restart.
type Latencies struct {
	P50 time.Duration `json:"p50"`
	P90 time.Duration `json:"p90"`
	P99 time.Duration `json:"p99"`
	Max time.Duration `json:"max"`
}

// Cost is what an experiment costs KICK and the API server.
type Cost struct {
	CPU                time.Duration `json:"cpu"`
	RequestsPerRestart float64       `json:"requestsPerRestart"`
	// StatusWrites counts the writes of a KickRequest's status, for each restart.
	StatusWrites float64 `json:"statusWrites"`
	// LongWaits counts those of the writes that report a wait as long. Their number depends on how fast the cluster replaces Pods.
	LongWaits float64 `json:"longWaits"`
}

// Row is one measurement against its target.
type Row struct {
	Phase   string `json:"phase"`
	Measure string `json:"measure"`
	Unit    string `json:"unit"`
	// Limit is the target, or nil if the row has none.
	Limit    *float64 `json:"limit,omitempty"`
	Measured float64  `json:"measured"`
	// Flat is true for a cost that should not grow with the cluster.
	Flat bool `json:"flat,omitempty"`
}

// Met reports whether the row meets its target. A row without a target does.
func (r *Row) Met() bool { return r.Limit == nil || r.Measured <= *r.Limit }

func newReport(shape Shape, version string) *Report {
	return &Report{
		Shape: shape, Version: version, Began: time.Now(), Traffic: map[string]Traffic{}, Usage: map[string]Usage{},
		Stamps: map[string]Latencies{}, Costs: map[string]Cost{}, Others: map[string]map[string]Latencies{},
	}
}

// add adds a measurement and returns its row, so that the caller can set a target.
func (r *Report) add(phase, measure string, measured float64, unit string) *Row {
	row := &Row{Phase: phase, Measure: measure, Unit: unit, Measured: measured}
	r.Rows = append(r.Rows, row)
	return row
}

// addLatencies adds the times from change to restart, without targets.
func (r *Report) addLatencies(phase string, latencies Latencies) {
	r.add(phase, "change → stamp, p50", milliseconds(latencies.P50), "ms")
	r.add(phase, "change → stamp, p99", milliseconds(latencies.P99), "ms")
	r.add(phase, "last stamp", latencies.Max.Seconds(), "s")
}

// atMost sets the target.
func (r *Row) atMost(limit float64) { r.Limit = &limit }

func latenciesOf(values []time.Duration) Latencies {
	return Latencies{
		P50: percentile(values, 50), P90: percentile(values, 90), P99: percentile(values, 99), Max: percentile(values, 100),
	}
}

// Markdown writes the table.
func (r *Report) Markdown(out io.Writer) {
	fmt.Fprintf(out, "\nKICK %s", r.Version)
	if r.Shape.Workloads() > 0 {
		fmt.Fprintf(out, " on %d workloads in %d namespaces", r.Shape.Workloads(), r.Shape.Namespaces+1)
	}
	fmt.Fprintln(out, "\n\n| phase | measure | target | measured | met |")
	fmt.Fprintln(out, "|---|---|---|---|---|")
	for _, row := range r.Rows {
		target := ""
		met := ""
		if row.Limit != nil {
			target = "≤ " + quantity(*row.Limit, row.Unit)
			met = yesIf(row.Met())
		}
		fmt.Fprintf(out, "| %s | %s | %s | %s | %s |\n", row.Phase, row.Measure, target, quantity(row.Measured, row.Unit), met)
	}
	fmt.Fprintln(out)
}

func quantity(value float64, unit string) string {
	number := strings.TrimSuffix(strings.TrimRight(fmt.Sprintf("%.2f", value), "0"), ".")
	if unit == "" {
		return number
	}
	return number + " " + unit
}

// writeJSON stores measurements, unless the path is empty.
func writeJSON(path string, measurements any) error {
	if path == "" {
		return nil
	}
	encoded, err := json.MarshalIndent(measurements, "", "  ")
	if err != nil {
		return fmt.Errorf("encode the report: %w", err)
	}
	if err := os.WriteFile(path, append(encoded, '\n'), 0o644); err != nil {
		return fmt.Errorf("write the report: %w", err)
	}
	return nil
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
func mebibytes(n int64) float64            { return float64(n) / (1 << 20) }

// percentile is the nearest-rank percentile of durations.
func percentile(values []time.Duration, percent float64) time.Duration {
	sorted := slices.Sorted(slices.Values(values))
	if len(sorted) == 0 {
		return 0
	}
	rank := int(math.Ceil(percent / 100 * float64(len(sorted))))
	return sorted[min(max(rank, 1), len(sorted))-1]
}
