package main

import (
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// experiment changes sources and waits for the rollouts. It returns each workload's time from change to restart.
type experiment func(context.Context) ([]time.Duration, error)

// restarts is rollouts, and also waits until KICK's requests have succeeded.
func (b *bench) restarts(ctx context.Context, keys []client.ObjectKey, trigger func() (time.Time, error)) ([]time.Duration, error) {
	latencies, err := b.rollouts(ctx, keys, trigger)
	if err != nil || b.replaced {
		return latencies, err
	}
	return latencies, b.watcher.settled(ctx, keys, v1alpha1.PhaseSucceeded)
}

// rollouts runs the trigger and waits until the workloads have rolled out. The latencies count from the time that the trigger returns.
func (b *bench) rollouts(ctx context.Context, keys []client.ObjectKey, trigger func() (time.Time, error)) ([]time.Duration, error) {
	before := b.watcher.stampsOf(keys)
	began, err := trigger()
	if err != nil {
		return nil, err
	}
	var latencies []time.Duration
	err = poll(ctx, intervalFor(keys), fmt.Sprintf("%d rollouts", len(keys)), func() (bool, error) {
		latencies = b.watcher.latencies(before, began)
		return len(latencies) == len(keys) && b.watcher.rolledOut(keys) == len(keys), nil
	})
	return latencies, err
}

// restartApps changes the workloads' own Secrets at once.
func (b *bench) restartApps(ctx context.Context, keys ...client.ObjectKey) ([]time.Duration, error) {
	return b.restarts(ctx, keys, func() (time.Time, error) { return b.k8s.change(ctx, keys...) })
}

// restartOneByOne changes one Secret after the other, and waits for each rollout.
func (b *bench) restartOneByOne(ctx context.Context) ([]time.Duration, error) {
	var latencies []time.Duration
	for _, key := range b.shape.apps(0, b.options.repeat) {
		single, err := b.restartApps(ctx, key)
		if err != nil {
			return nil, err
		}
		latencies = append(latencies, single...)
	}
	return latencies, nil
}

// restartSharedConsumers changes the ConfigMap that many workloads share.
func (b *bench) restartSharedConsumers(ctx context.Context) ([]time.Duration, error) {
	return b.restarts(ctx, b.shape.sharedConsumers(), func() (time.Time, error) { return b.k8s.changeShared(ctx) })
}

// restartBurst changes many Secrets at once.
func (b *bench) restartBurst(ctx context.Context) ([]time.Duration, error) {
	return b.restartApps(ctx, b.shape.apps(0, b.shape.Burst)...)
}

// outcome is the result of an experiment with KICK.
type outcome struct {
	Latencies
	Cost
	// lastReady is the time from the change until the last new Pod was ready, if all workloads were changed at once.
	lastReady time.Duration
	// peakRSS is the highest resident memory since the process started, in bytes.
	peakRSS int64
}

const lastReadyRow = "last Pod ready"

// record runs an experiment and stores its latencies and KICK's traffic under a name.
func (b *bench) record(ctx context.Context, name string, run experiment) (outcome, error) {
	before, err := b.kick.usage()
	if err != nil {
		before = Usage{} // The experiment starts the process.
	}
	mark := b.bed.Audit().Mark()
	began := time.Now()
	latencies, err := run(ctx)
	if err != nil {
		return outcome{}, err
	}
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return outcome{}, err
	}
	longWaits, err := b.k8s.longWaitsSince(ctx, began)
	if err != nil {
		return outcome{}, err
	}
	after, err := b.kick.usage()
	cost := Cost{
		CPU: after.CPU - before.CPU, RequestsPerRestart: float64(traffic.Total()) / float64(len(latencies)),
		StatusWrites: float64(traffic.of("kickrequests")) / float64(len(latencies)),
		LongWaits:    float64(longWaits) / float64(len(latencies)),
	}
	b.report.Traffic[name] = traffic
	b.report.Stamps[name] = latenciesOf(latencies)
	b.report.Costs[name] = cost
	fmt.Fprintf(b.out, "  %s: last stamp %s, CPU %s; %s\n", name, b.report.Stamps[name].Max.Round(time.Millisecond), cost.CPU, traffic)
	return outcome{b.report.Stamps[name], cost, b.report.Stamps[name].Max + b.watcher.readyAfterLastStamp(), after.PeakRSS}, err
}

// oneChange measures changes of Secrets with one consumer each.
func oneChange(ctx context.Context, b *bench) error {
	got, err := b.record(ctx, "change", b.restartOneByOne)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("1 change, 1 consumer (%d times)", b.options.repeat)
	b.report.add(name, "change → stamp, p50", milliseconds(got.P50), "ms")
	b.report.add(name, "change → stamp, p99", milliseconds(got.P99), "ms")
	b.report.add(name, "requests per change", got.RequestsPerRestart, "").atMost(requestsPerChange)
	return nil
}

// fanOut measures one change with many consumers.
func fanOut(ctx context.Context, b *bench) error {
	got, err := b.record(ctx, "fan-out", b.restartSharedConsumers)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("1 change, %d consumers", b.shape.Sharers)
	b.report.add(name, "last stamp", got.Max.Seconds(), "s")
	b.report.add(name, lastReadyRow, got.lastReady.Seconds(), "s")
	b.report.add(name, "requests per consumer", got.RequestsPerRestart, "").atMost(requestsPerConsumer)
	return nil
}

// burst measures many changes at once.
func burst(ctx context.Context, b *bench) error {
	got, err := b.record(ctx, "burst", b.restartBurst)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%d sources changed at once", b.shape.Burst)
	b.report.add(name, "change → stamp, p50", got.P50.Seconds(), "s")
	b.report.add(name, "last stamp", got.Max.Seconds(), "s")
	b.report.add(name, lastReadyRow, got.lastReady.Seconds(), "s")
	b.report.add(name, "requests per change", got.RequestsPerRestart, "")
	return b.reportUsage(name)
}

// outage changes Secrets while KICK is down.
func outage(ctx context.Context, b *bench) error {
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	keys := b.shape.apps(0, b.shape.Missed)
	if _, err := b.k8s.change(ctx, keys...); err != nil {
		return err
	}
	start := func() (time.Time, error) {
		err := b.kick.start(ctx)
		return time.Now(), err
	}
	got, err := b.record(ctx, "outage", func(ctx context.Context) ([]time.Duration, error) { return b.restarts(ctx, keys, start) })
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%d changes while down", len(keys))
	traffic := b.report.Traffic["outage"]
	sourceReads := traffic.SourceReads() - keyReads
	otherReads := traffic.Reads() - sourceReads
	expectedReads := readsPerRestart*len(keys) + readsPerCheck*b.shape.Workloads() + constantReads
	b.report.add(name, "last stamp after the start of the process", got.Max.Seconds(), "s").atMost(duringStartSeconds)
	b.report.add(name, "reads of sources", float64(sourceReads), "").atMost(float64(len(keys)))
	b.report.add(name, "other reads", float64(otherReads), "").atMost(float64(expectedReads))
	return nil
}

// maxConcurrentRow names the row that shows whether KICK keeps a limit on restarts.
const maxConcurrentRow = "most rollouts at the same time"

// capped repeats the fan-out under a policy's limit on concurrent restarts. It checks the limit at each update of a workload.
func capped(ctx context.Context, b *bench) error {
	const setLimit = `{"spec":{"restart":{"maxConcurrent":%v}}}`
	limit := max(1, b.shape.Sharers/15)
	if err := b.k8s.patch(ctx, policy(sharedNamespace), setLimit, limit); err != nil {
		return err
	}
	most := b.watcher.watchIncomplete(b.shape.sharedConsumers())
	began := time.Now()
	if _, err := b.restartSharedConsumers(ctx); err != nil {
		return err
	}
	name := fmt.Sprintf("1 change, %d consumers, %d at a time", b.shape.Sharers, limit)
	b.report.add(name, maxConcurrentRow, float64(most()), "").atMost(float64(limit))
	b.report.add(name, "until the last rollout", time.Since(began).Seconds(), "s")
	return b.k8s.patch(ctx, policy(sharedNamespace), setLimit, "null")
}
