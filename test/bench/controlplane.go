package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/kick-dev/kick/test/testbed"
)

// ControlPlane holds the CPU time of each process of the control plane.
type ControlPlane map[string]time.Duration

// controlPlane returns the CPU times since an earlier result, or since the start for nil.
func (b *bench) controlPlane(before ControlPlane) (ControlPlane, error) {
	used := ControlPlane{}
	for _, component := range b.bed.Components() {
		if !component.Running() {
			continue
		}
		usage, err := usageOf(component.PID())
		if err != nil {
			return nil, fmt.Errorf("measure %s: %w", component.Name(), err)
		}
		used[component.Name()] = usage.CPU - before[component.Name()]
	}
	return used, nil
}

func (c ControlPlane) total() (sum time.Duration) {
	for _, used := range c {
		sum += used
	}
	return sum
}

// addControlPlane adds the CPU time for each of some restarts, as a sum and for each process that has a twentieth of it.
func (r *Report) addControlPlane(phase string, used ControlPlane, restarts int) {
	r.add(phase, "CPU of the control plane per restart", milliseconds(used.total())/float64(restarts), "ms")
	for _, name := range slices.Sorted(maps.Keys(used)) {
		if used[name] > used.total()/20 {
			r.add(phase, "of which "+name, milliseconds(used[name])/float64(restarts), "ms")
		}
	}
}

// awaitControlPlane waits until the control plane uses less than a quarter of a core. After a start, its controllers check every object.
// The wait has a limit, because a slow machine may never get there.
func (b *bench) awaitControlPlane(ctx context.Context) error {
	b.out.begin("waiting for the control plane to be idle")
	window := time.Second + time.Duration(b.shape.Workloads())*100*time.Microsecond
	for range 40 {
		before, err := b.controlPlane(nil)
		if err != nil {
			return err
		}
		if err := sleep(ctx, window); err != nil {
			return err
		}
		if used, err := b.controlPlane(before); err != nil || used.total() < window/4 {
			return err
		}
	}
	fmt.Fprintln(b.out, "the control plane is still busy, which slows the next phase")
	return nil
}

// restartNodes restarts KWOK, so that its watch of Pods lasts for the next five minutes. Each new watch of KWOK begins with all Pods. With
// tens of thousands of Pods and many rollouts, KWOK falls behind on that watch, the API server ends it, and it begins again.
func (b *bench) restartNodes(ctx context.Context) error {
	kwok := b.bed.Component(testbed.Kwok)
	kwok.Stop()
	if err := kwok.Start(ctx); err != nil {
		return fmt.Errorf("restart KWOK: %w", err)
	}
	return b.awaitControlPlane(ctx)
}
