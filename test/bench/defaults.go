package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
)

// stagger is the time between single changes whose quiet periods overlap. It does not divide the default quiet period, so one workload's
// restart does not coincide with another's change.
const stagger = 270 * time.Millisecond

// defaults repeats the three experiments with the default quiet period, minimum interval and limit on restarts. These settings
// delay restarts on purpose, so the times have no targets.
func defaults(ctx context.Context, b *bench) error {
	if err := b.useSettings(ctx, true); err != nil {
		return err
	}
	return withDefaults(ctx, b)
}

func withDefaults(ctx context.Context, b *bench) error {
	// Earlier phases change the first workloads in quick succession, which can double their minimum interval.
	burst := b.shape.apps(b.shape.Burst, b.shape.Burst)
	for _, e := range []struct {
		name, title string
		keys        []client.ObjectKey
		run         experiment
	}{
		{"change", "1 change, 1 consumer (%d times)", b.staggered(), b.restartStaggered},
		{"fan-out", "1 change, %d consumers", b.shape.sharedConsumers(), b.restartSharedConsumers},
		{"burst", "%d sources changed at once", burst, func(ctx context.Context) ([]time.Duration, error) {
			return b.restartApps(ctx, burst...)
		}},
	} {
		if err := awaitInterval(ctx, b, e.keys); err != nil {
			return err
		}
		got, err := b.record(ctx, "defaults/"+e.name, e.run)
		if err != nil {
			return err
		}
		name := "defaults: " + fmt.Sprintf(e.title, len(e.keys))
		b.report.addLatencies(name, got.Latencies)
		if atOnce := e.name != "change"; atOnce {
			b.report.add(name, lastReadyRow, got.lastReady.Seconds(), "s")
		}
		b.report.add(name, "requests per restart", got.RequestsPerRestart, "")
		b.report.add(name, "CPU", got.CPU.Seconds(), "s")
	}
	return b.reportUsage("defaults")
}

// useSettings gives the policies and the release the defaults, or takes all delays away. It starts a new process.
func (b *bench) useSettings(ctx context.Context, defaults bool) error {
	restart := `{"quietPeriod":"0s","minInterval":"0s"}`
	namespaces := b.shape.namespaces()
	if defaults {
		restart = "null"
	}
	err := parallel(ctx, len(namespaces), func(i int) error {
		return b.k8s.patch(ctx, policy(namespaces[i]), `{"spec":{"restart":%s}}`, restart)
	})
	if err != nil {
		return err
	}
	if err := b.install(ctx, defaults); err != nil {
		return err
	}
	_, err = b.kick.restart(ctx)
	return err
}

// awaitInterval waits until the minimum interval has passed for all the workloads, so that earlier phases do not delay them.
func awaitInterval(ctx context.Context, b *bench, keys []client.ObjectKey) error {
	stored := policy(sharedNamespace)
	if err := b.k8s.Get(ctx, client.ObjectKeyFromObject(stored), stored); err != nil {
		return fmt.Errorf("read the default interval: %w", err)
	}
	// KICK's estimate of the API server's time may be a second off.
	interval := stored.Spec.Restart.MinInterval.Duration + time.Second
	var left time.Duration
	for _, last := range b.watcher.stampsOf(keys) {
		if last.generation > 1 {
			left = max(left, interval-time.Since(last.seen))
		}
	}
	return sleep(ctx, left)
}

// staggered returns the workloads for single changes. Each restarts once, and none belongs to a burst.
func (b *bench) staggered() []client.ObjectKey {
	from := 2 * b.shape.Burst
	return b.shape.apps(from, min(b.options.repeat, b.shape.Namespaces*workloadsPerNamespace-from))
}

// restartStaggered changes one Secret after the other without waiting for the rollouts in between.
func (b *bench) restartStaggered(ctx context.Context) ([]time.Duration, error) {
	keys := b.staggered()
	began := time.Now()
	latencies := make([][]time.Duration, len(keys))
	err := parallel(ctx, len(keys), func(i int) (err error) {
		if err := sleep(ctx, time.Duration(i)*stagger-time.Since(began)); err != nil {
			return err
		}
		latencies[i], err = b.restartApps(ctx, keys[i])
		return err
	})
	return slices.Concat(latencies...), err
}
