package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
)

// metric is one row of a comparison.
type metric struct {
	// phase names the phase that measures it.
	phase, name, unit string
	of                func(*Report) float64
	// ratio is the target for this build divided by the other, and most the target for this build alone. Zero means none.
	ratio, most float64
}

var comparedMetrics = []metric{
	{phase: "adoption", name: "CPU, adoption", unit: "s", of: func(r *Report) float64 { return r.Usage["adoption"].CPU.Seconds() }},
	{phase: "adoption", name: "time of adoption", unit: "s", of: func(r *Report) float64 { return r.Adoption.Seconds() }},
	{phase: "defaults", name: "CPU, single changes", unit: "s", of: cpuOf("defaults/change")},
	{phase: "defaults", name: "CPU, many consumers", unit: "s", of: cpuOf("defaults/fan-out")},
	{phase: "defaults", name: "CPU, many sources", unit: "s", of: cpuOf("defaults/burst")},
	{phase: "defaults", name: "requests per restart, single changes", most: requestsPerChange, of: requestsOf("defaults/change")},
	{phase: "defaults", name: "requests per restart, many consumers", most: requestsPerConsumer, of: requestsOf("defaults/fan-out")},
	{phase: "defaults", name: "requests per restart, many sources", most: requestsPerQueuedChange, of: requestsOf("defaults/burst")},
	{phase: "defaults", name: "peak memory", unit: "MiB", most: peakMebibytesOfS, of: func(r *Report) float64 {
		return mebibytes(r.Usage["defaults"].PeakRSS)
	}},
	{phase: "defaults", name: "last stamp, many consumers", unit: "s", ratio: toleratedRatio, of: lastStampOf("defaults/fan-out")},
	{phase: "defaults", name: "last stamp, many sources", unit: "s", ratio: toleratedRatio, of: lastStampOf("defaults/burst")},
	{phase: "deploys", name: "CPU, deploys", unit: "s", of: cpuOf("deploys")},
	{phase: "deploys", name: "requests per deploy", most: requestsPerDeploy, of: requestsOf("deploys")},
	{phase: "deploys", name: "status writes per deploy", most: statusWritesPerDeploy, of: statusWritesOf("deploys")},
	{phase: "slow", name: "CPU, slow deploys", unit: "s", of: cpuOf("slow deploys")},
	{phase: "slow", name: "requests per slow deploy", most: requestsPerDeploy, of: requestsOf("slow deploys")},
	{phase: "slow", name: "status writes per slow deploy", most: statusWritesPerDeploy, of: statusWritesOf("slow deploys")},
	{phase: "change", name: "no delays: one change, p50", unit: "ms", of: func(r *Report) float64 {
		return milliseconds(r.Stamps["change"].P50)
	}},
	{phase: "change", name: "no delays: one change, p99", unit: "ms", of: func(r *Report) float64 {
		return milliseconds(r.Stamps["change"].P99)
	}},
}

func cpuOf(experiment string) func(*Report) float64 {
	return func(r *Report) float64 { return r.Costs[experiment].CPU.Seconds() }
}

func requestsOf(experiment string) func(*Report) float64 {
	return func(r *Report) float64 { return r.Costs[experiment].RequestsPerRestart }
}

func statusWritesOf(experiment string) func(*Report) float64 {
	return func(r *Report) float64 { return r.Costs[experiment].StatusWrites }
}

func lastStampOf(experiment string) func(*Report) float64 {
	return func(r *Report) float64 { return r.Stamps[experiment].Max.Seconds() }
}

// comparisonPhases are what each build does in a comparison. One process adopts the cluster and handles its changes with the defaults, as
// it would for a user.
var comparisonPhases = []phase{
	{name: "adoption", run: adoption},
	{name: "defaults", run: withDefaults},
	{name: "deploys", run: deploys},
	{name: "slow", optional: true, run: slowDeploys},
	{name: "change", run: func(ctx context.Context, b *bench) error {
		if err := b.useSettings(ctx, withoutDelays); err != nil {
			return err
		}
		return oneChange(ctx, b)
	}},
}

// Comparison holds the reports of two builds, one for each round.
type Comparison struct {
	Other []*Report `json:"other"`
	This  []*Report `json:"this"`
}

// compare measures two builds in turn, each time on a new cluster. The speed of a shared machine drifts, so they also take turns at
// going first.
func compare(ctx context.Context, o options, progress, table io.Writer) (c Comparison, err error) {
	other := o
	other.manager = o.against
	builds := []struct {
		options options
		reports *[]*Report
	}{{other, &c.Other}, {o, &c.This}}
	for round := 0; round < o.rounds && err == nil; round++ {
		for _, build := range builds {
			fmt.Fprintf(progress, "round %d of %d: %s\n", round+1, o.rounds, build.options.manager)
			var report *Report
			if report, err = runPhases(ctx, build.options, chosen(comparisonPhases, o.phases), true, progress); err != nil {
				break
			}
			*build.reports = append(*build.reports, report)
		}
		slices.Reverse(builds)
	}
	if len(c.Other) > 0 && len(c.This) > 0 {
		c.Markdown(table)
		err = errors.Join(err, writeJSON(o.json, c))
	}
	return c, err
}

// Markdown writes the medians of the rounds, and their ratios.
func (c Comparison) Markdown(out io.Writer) {
	fmt.Fprintf(out, "\n%d workloads, median of %d\n\n", c.This[0].Shape.Workloads(), min(len(c.Other), len(c.This)))
	fmt.Fprintf(out, "| measure | %s | %s | ratio | target | met |\n|---|---|---|---|---|---|\n", c.Other[0].Version, c.This[0].Version)
	for _, f := range comparedMetrics {
		if _, ran := c.This[0].Usage[f.phase]; !ran {
			continue
		}
		other := f.median(c.Other)
		this := f.median(c.This)
		target := ""
		met := ""
		switch {
		case f.ratio > 0:
			target = "ratio ≤ " + quantity(f.ratio, "")
			met = yesIf(this <= f.ratio*other)
		case f.most > 0:
			target = "≤ " + quantity(f.most, f.unit)
			met = yesIf(this <= f.most)
		}
		fmt.Fprintf(out, "| %s | %s | %s | %.2f | %s | %s |\n",
			f.name, quantity(other, f.unit), quantity(this, f.unit), this/other, target, met)
	}
	fmt.Fprintln(out)
}

func (m metric) median(reports []*Report) float64 {
	values := make([]float64, len(reports))
	for i, report := range reports {
		values[i] = m.of(report)
	}
	slices.Sort(values)
	return (values[(len(values)-1)/2] + values[len(values)/2]) / 2
}

func yesIf(met bool) string {
	if met {
		return "yes"
	}
	return "no"
}
