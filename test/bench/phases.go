package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// phase is one step of the benchmark. Phases run in the order of the list, and each leaves the cluster idle.
type phase struct {
	name string
	// optional phases run only when they are asked for by name.
	optional bool
	run      func(*bench, context.Context) error
}

var phases = []phase{
	{name: "adoption", run: (*bench).adoption},
	{name: "restart", run: (*bench).restart},
	{name: "standby", run: (*bench).standby},
	{name: "change", run: (*bench).oneChange},
	{name: "fan-out", run: (*bench).fanOut},
	{name: "burst", run: (*bench).burst},
	{name: "cap", run: (*bench).capped},
	{name: "admission", run: (*bench).admission},
	{name: "outage", run: (*bench).outage},
	{name: "touches", run: (*bench).touches},
	{name: "idle", run: (*bench).idle},
	{name: "bytes", optional: true, run: (*bench).bytes},
	{name: "big-secret", optional: true, run: (*bench).bigSecret},
	{name: "one-policy", optional: true, run: (*bench).onePolicy},
	// This phase changes the settings for good.
	{name: "defaults", run: (*bench).defaults},
	// These phases stop KICK for good.
	{name: "reference", run: (*bench).comparison},
	{name: "peer", optional: true, run: (*bench).peers},
}

// run runs the chosen phases. Adoption always runs, because the other phases depend on it.
func (b *bench) run(ctx context.Context) error {
	for _, p := range phases {
		chosen := slices.Contains(b.options.phases, p.name) || (len(b.options.phases) == 0 && !p.optional)
		if !chosen && p.name != "adoption" {
			continue
		}
		began := time.Now()
		if err := p.run(b, ctx); err != nil {
			return fmt.Errorf("phase %s: %w", p.name, err)
		}
		if b.replaced {
			fmt.Fprintf(b.out, "%-10s took %s\n", p.name, time.Since(began).Round(time.Second))
			continue
		}
		usage, err := b.usage()
		if err != nil {
			return err
		}
		b.report.Usage[p.name] = usage
		fmt.Fprintf(b.out, "%-10s took %s, peak %.0f MiB, now %.0f MiB, CPU %s; %s\n", p.name, time.Since(began).Round(time.Second),
			mebibytes(usage.PeakRSS), mebibytes(usage.RSS), usage.CPU.Round(10*time.Millisecond), b.report.Traffic[p.name])
	}
	return nil
}

// settled waits until each workload's request has reached the phase.
func (b *bench) settled(ctx context.Context, keys []client.ObjectKey, phase v1alpha1.Phase) error {
	return poll(ctx, 20*time.Millisecond, fmt.Sprintf("%d requests to be settled", len(keys)), func() (bool, error) {
		return b.sight.in(keys, phase) == len(keys), nil
	})
}
