package main

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// phase is one step of the benchmark. Phases run in the order of the list, and each leaves the cluster idle.
type phase struct {
	name string
	// optional phases run only when they are asked for by name.
	optional bool
	run      func(context.Context, *bench) error
}

var phases = []phase{
	{name: "adoption", run: adoption},
	{name: "scan", run: scanCluster},
	{name: "restart", run: plainRestart},
	{name: "standby", run: standby},
	{name: "change", run: oneChange},
	{name: "fan-out", run: fanOut},
	{name: "burst", run: burst},
	{name: "cap", run: capped},
	{name: "admission", run: admission},
	{name: "outage", run: outage},
	{name: "touches", run: touches},
	{name: "idle", run: idle},
	{name: "bytes", optional: true, run: doubledBytes},
	{name: "big-secret", optional: true, run: bigSecret},
	{name: "one-policy", optional: true, run: onePolicy},
	// These phases change the settings for good.
	{name: "defaults", run: defaults},
	{name: "readers", optional: true, run: readers},
	{name: "deploys", run: deploys},
	// These phases add workloads for good.
	{name: "slow", optional: true, run: slow},
	{name: "commands", optional: true, run: commands},
	{name: "leak", optional: true, run: leak},
	{name: "stuck-tenant", run: stuckTenant},
	// These phases stop KICK for good.
	{name: "reference", run: comparison},
	{name: "peer", optional: true, run: peers},
	// This phase runs alone, on clusters of its own.
	{name: widePhase, optional: true, run: wide},
}

// chosen returns the phases of these names, or the usual ones for none. Adoption always runs, because the other phases depend on it.
func chosen(phases []phase, names []string) []phase {
	return slices.DeleteFunc(slices.Clone(phases), func(p phase) bool {
		if p.name == "adoption" || slices.Contains(names, p.name) {
			return false
		}
		return len(names) > 0 || p.optional
	})
}

func (b *bench) run(ctx context.Context, phases []phase) error {
	for _, p := range phases {
		began := time.Now()
		b.out.begin("phase %s", p.name)
		if err := p.run(ctx, b); err != nil {
			return fmt.Errorf("phase %s: %w", p.name, err)
		}
		if b.replaced {
			fmt.Fprintf(b.out, "%-10s took %s\n", p.name, time.Since(began).Round(time.Second))
			continue
		}
		usage, err := b.kick.usage()
		if err != nil {
			return err
		}
		b.report.Usage[p.name] = usage
		fmt.Fprintf(b.out, "%-10s took %s, %s; %s\n", p.name, time.Since(began).Round(time.Second), usage, b.report.Traffic[p.name])
	}
	return nil
}
