package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"
)

// growthPhases measure what has to hold at every size, with the defaults. Apart from the starts and the queueing of the consumers, they
// do the same amount of work on every cluster of shape S or larger.
var growthPhases = []phase{
	{name: "adoption", run: firstStart},
	{name: "restart", run: laterStart},
	{name: "change", run: singleChanges},
	{name: "burst", run: manySources},
	// These phases stop KICK for good.
	{name: "fan-out", run: manyConsumers},
	{name: "reference", run: manyConsumersWithoutKick},
}

// resourceUse is what KICK has used.
type resourceUse struct {
	cpu      time.Duration
	requests int
}

// addCost adds the cost of each of n workloads or restarts.
func (r *Report) addCost(phase, unit string, total resourceUse, n int) {
	r.add(phase, "CPU per "+unit, milliseconds(total.cpu)/float64(n), "ms").Flat = true
	r.add(phase, "API calls per "+unit, float64(total.requests)/float64(n), "").Flat = true
}

// readBaseline reads the report of an earlier run. For an empty path it returns a report without rows.
func readBaseline(path string) (*Report, error) {
	baseline := &Report{}
	if path == "" {
		return baseline, nil
	}
	encoded, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(encoded, baseline)
	}
	if err != nil {
		return nil, fmt.Errorf("read the baseline: %w", err)
	}
	return baseline, nil
}

// addGrowth compares each cost that should not grow with the same cost in the baseline.
func (r *Report) addGrowth(baseline *Report) {
	unit := fmt.Sprintf("times that of %d workloads", baseline.Shape.Workloads())
	for _, row := range slices.Clone(r.Rows) {
		i := slices.IndexFunc(baseline.Rows, func(other *Row) bool { return other.Phase == row.Phase && other.Measure == row.Measure })
		if row.Flat && i >= 0 {
			r.add("growth: "+row.Phase, row.Measure, row.Measured/baseline.Rows[i].Measured, unit).atMost(toleratedGrowth)
		}
	}
}

// singleChanges changes one Secret after the other.
func singleChanges(ctx context.Context, b *bench) error {
	if err := b.restartNodes(ctx); err != nil {
		return err
	}
	return b.recordCost(ctx, "change", "single changes", len(b.staggered()), b.restartStaggered)
}

// manySources changes as many Secrets at once as a burst on shape S does.
func manySources(ctx context.Context, b *bench) error {
	keys := b.shape.apps(0, min(b.shape.Burst, burstOfS))
	return b.recordCost(ctx, "burst", "many sources at once", len(keys), func(ctx context.Context) ([]time.Duration, error) {
		return b.restartApps(ctx, keys...)
	})
}

func (b *bench) recordCost(ctx context.Context, name, title string, restarts int, run experiment) error {
	got, err := b.record(ctx, name, run)
	if err != nil {
		return err
	}
	b.report.add(title, fmt.Sprintf("change → restart, the slowest of %d", restarts), got.Max.Seconds(), "s")
	b.report.addCost(title, "restart", resourceUse{got.CPU, b.report.Traffic[name].Total()}, restarts)
	return nil
}
