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

// settings are values for the policies and the chart.
type settings struct {
	// restart is a merge patch for the field of that name.
	restart string
	// limited keeps the chart's limit on concurrent restarts.
	limited bool
}

var (
	defaultSettings = settings{restart: "null", limited: true}
	withoutCanary   = settings{restart: `{"quietPeriod":null,"minInterval":null,"canarySoak":null,"canary":0}`, limited: true}
	withoutDelays   = settings{restart: `{"quietPeriod":"0s","minInterval":"0s","canarySoak":"0s","canary":null}`}
)

// defaults repeats the three experiments with the default canary, quiet period, minimum interval and limit on restarts, and two of them
// with restart.canary: 0. These settings delay restarts on purpose, so only the difference has a target.
func defaults(ctx context.Context, b *bench) error {
	if err := b.useSettings(ctx, withoutCanary); err != nil {
		return err
	}
	without, err := b.runSeries(ctx, "canary: 0", b.fanOutStep(), b.burstStep(3*b.shape.Burst))
	if err != nil {
		return err
	}
	if err := b.useSettings(ctx, defaultSettings); err != nil {
		return err
	}
	with, err := b.runDefaults(ctx)
	if err != nil {
		return err
	}
	b.report.addCanaryCost(fmt.Sprintf("%d consumers", b.shape.Sharers), with["fan-out"], without["fan-out"])
	later := with["burst"].lastReady - without["burst"].lastReady
	b.report.add(fmt.Sprintf("default canary: %d sources changed at once", b.shape.Burst), "last Pod ready, after that of canary: 0",
		later.Seconds(), "s").atMost(canaryDelaySeconds)
	return nil
}

// readers repeats only the comparison for one source, whose number of consumers -readers sets.
func readers(ctx context.Context, b *bench) error {
	return b.compareCanary(ctx, "readers", fmt.Sprintf("%d consumers", b.shape.Sharers), b.fanOutStep())
}

// compareCanary runs an experiment with restart.canary: 0 and with the defaults, each time with a new process.
func (b *bench) compareCanary(ctx context.Context, phase, consumers string, step seriesStep) error {
	if err := b.useSettings(ctx, withoutCanary); err != nil {
		return err
	}
	without, err := b.runSeries(ctx, phase+", canary: 0", step)
	if err != nil {
		return err
	}
	if err := b.useSettings(ctx, defaultSettings); err != nil {
		return err
	}
	with, err := b.runSeries(ctx, phase+", defaults", step)
	if err == nil {
		b.report.addCanaryCost(consumers, with[step.name], without[step.name])
	}
	return err
}

// addCanaryCost compares the outcomes of one shared change. Each has to be the first experiment of its process, because of the memory.
func (r *Report) addCanaryCost(consumers string, with, without outcome) {
	name := "default canary: 1 change, " + consumers
	r.add(name, "CPU, as a multiple of canary: 0", with.CPU.Seconds()/without.CPU.Seconds(), "").atMost(canaryCPURatio)
	r.add(name, "peak RSS, as a multiple of canary: 0", float64(with.peakRSS)/float64(without.peakRSS), "").atMost(canaryMemoryRatio)
	r.add(name, followerWritesRow, with.StatusWrites-without.StatusWrites, "").atMost(statusWritesPerFollower)
	r.add(name, "of those, reports of a long wait", with.LongWaits-without.LongWaits, "")
}

const followerWritesRow = "status writes per consumer, beyond those of canary: 0"

func withDefaults(ctx context.Context, b *bench) error {
	_, err := b.runDefaults(ctx)
	return err
}

func (b *bench) runDefaults(ctx context.Context) (map[string]outcome, error) {
	single := seriesStep{"change", "1 change, 1 consumer (%d times)", b.staggered(), b.restartStaggered}
	// Earlier phases change the first workloads in quick succession, which can double their minimum interval.
	return b.runSeries(ctx, "defaults", b.fanOutStep(), single, b.burstStep(b.shape.Burst))
}

// seriesStep is an experiment with the workloads that it restarts.
type seriesStep struct {
	name, title string
	keys        []client.ObjectKey
	run         experiment
}

func (b *bench) fanOutStep() seriesStep {
	return seriesStep{"fan-out", "1 change, %d consumers", b.shape.sharedConsumers(), b.restartSharedConsumers}
}

func (b *bench) burstStep(from int) seriesStep {
	keys := b.shape.apps(from, b.shape.Burst)
	return seriesStep{"burst", "%d sources changed at once", keys, func(ctx context.Context) ([]time.Duration, error) {
		return b.restartApps(ctx, keys...)
	}}
}

// runSeries runs experiments with one process, and returns their outcomes by name.
func (b *bench) runSeries(ctx context.Context, series string, steps ...seriesStep) (map[string]outcome, error) {
	outcomes := map[string]outcome{}
	for _, step := range steps {
		if err := awaitInterval(ctx, b, step.keys); err != nil {
			return nil, err
		}
		got, err := b.record(ctx, series+"/"+step.name, step.run)
		if err != nil {
			return nil, err
		}
		outcomes[step.name] = got
		name := series + ": " + fmt.Sprintf(step.title, len(step.keys))
		b.report.addLatencies(name, got.Latencies)
		if atOnce := step.name != "change"; atOnce {
			b.report.add(name, lastReadyRow, got.lastReady.Seconds(), "s")
		}
		b.report.add(name, "requests per restart", got.RequestsPerRestart, "")
		b.report.add(name, "status writes per restart", got.StatusWrites, "")
		b.report.add(name, "CPU", got.CPU.Seconds(), "s")
	}
	return outcomes, b.reportUsage(series)
}

// useSettings changes the policies and the release, and starts a new process.
func (b *bench) useSettings(ctx context.Context, s settings) error {
	namespaces := append(b.shape.namespaces(), b.addedNamespaces...)
	err := parallel(ctx, len(namespaces), func(i int) error {
		return b.k8s.patch(ctx, policy(namespaces[i]), `{"spec":{"restart":%s}}`, s.restart)
	})
	if err != nil {
		return err
	}
	if err := b.install(ctx, s.limited); err != nil {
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
