package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/client-go/util/workqueue"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// defaultConcurrency is the chart's maxConcurrentRestarts.
const defaultConcurrency = 50

// checkpoint is the state of a change with many consumers at one moment.
type checkpoint struct {
	resourceUse
	at        time.Time
	plane     ControlPlane
	succeeded int
}

// manyConsumers changes the shared ConfigMap, and stops KICK after a sample of the restarts. Thousands would take a quarter of an hour.
func manyConsumers(ctx context.Context, b *bench) error {
	const name = "many consumers"
	keys := b.shape.sharedConsumers()
	mark := b.bed.Audit().Mark()
	first, err := b.checkpointWhen(ctx, func() bool { return true })
	if err != nil {
		return err
	}
	if _, err := b.k8s.changeShared(ctx); err != nil {
		return err
	}
	queued, err := b.checkpointWhen(ctx, func() bool { return b.watcher.pastQuietPeriod(keys) == len(keys) })
	if err != nil {
		return err
	}
	sampled := min(len(keys), queued.succeeded+b.options.sample)
	last, err := b.checkpointWhen(ctx, func() bool { return b.watcher.in(keys, v1alpha1.PhaseSucceeded) >= sampled })
	if err != nil {
		return err
	}
	if err := errors.Join(b.reportUsage(name), b.stopKick(ctx), b.countRequests(mark, &queued, &last)); err != nil {
		return err
	}
	b.report.add(name, fmt.Sprintf("until all %d are queued", len(keys)), queued.at.Sub(first.at).Seconds(), "s")
	b.report.add(name, "restarts that were measured", float64(last.succeeded), "")
	total := extrapolate(queued, last, len(keys))
	total.cpu -= first.cpu
	if last.succeeded < len(keys) {
		b.report.add(name, "restarts that were extrapolated", float64(len(keys)-last.succeeded), "")
	}
	b.report.addCost(name, "restart", total, len(keys))
	if restarts := last.succeeded - queued.succeeded; restarts > 0 {
		b.report.addRate(name+", once all are queued", queued, last, restarts)
		b.report.add(name+", once all are queued", "CPU of KICK per restart", milliseconds(last.cpu-queued.cpu)/float64(restarts), "ms")
	}
	return nil
}

// checkpointWhen waits for a condition and takes a checkpoint, without the requests.
func (b *bench) checkpointWhen(ctx context.Context, reached func() bool) (checkpoint, error) {
	keys := b.shape.sharedConsumers()
	if err := poll(ctx, intervalFor(keys), "the consumers to restart", func() (bool, error) { return reached(), nil }); err != nil {
		return checkpoint{}, err
	}
	usage, err := b.kick.usage()
	plane, failure := b.controlPlane(nil)
	succeeded := b.watcher.in(keys, v1alpha1.PhaseSucceeded)
	taken := checkpoint{cpu: usage.CPU, at: time.Now(), plane: plane, succeeded: succeeded}
	return taken, errors.Join(err, failure)
}

// countRequests fills in the requests since a mark. Reading the audit log any earlier would disturb the measurement.
func (b *bench) countRequests(mark testbed.AuditMark, checkpoints ...*checkpoint) error {
	for _, c := range checkpoints {
		traffic, err := b.kick.trafficUntil(mark, c.at)
		if err != nil {
			return err
		}
		c.requests = traffic.Total()
		b.report.Traffic["fan-out"] = traffic
	}
	fmt.Fprintf(b.out, "  fan-out: %s\n", b.report.Traffic["fan-out"])
	return nil
}

// extrapolate returns the cost after n restarts, if each further restart costs as much as those between the checkpoints. Queueing the
// consumers is paid for once, before the first checkpoint.
func extrapolate(queued, last checkpoint, n int) resourceUse {
	if last.succeeded == n {
		return last.resourceUse
	}
	further := float64(n-last.succeeded) / float64(last.succeeded-queued.succeeded)
	return resourceUse{
		cpu:      last.cpu + time.Duration(further*float64(last.cpu-queued.cpu)),
		requests: last.requests + int(further*float64(last.requests-queued.requests)),
	}
}

// addRate adds how fast the restarts between two checkpoints went, and what they cost the control plane.
func (r *Report) addRate(phase string, from, to checkpoint, restarts int) {
	used := ControlPlane{}
	for name := range to.plane {
		used[name] = to.plane[name] - from.plane[name]
	}
	r.add(phase, "restarts per second", float64(restarts)/to.at.Sub(from.at).Seconds(), "")
	r.addControlPlane(phase, used, restarts)
}

// stopKick stops KICK for good.
func (b *bench) stopKick(ctx context.Context) error {
	b.replaced = true
	return b.kick.stop(ctx)
}

// manyConsumersWithoutKick restarts a sample of the consumers with one patch each, as many at a time as KICK does. It shows what a restart
// costs the control plane whoever asks for it.
func manyConsumersWithoutKick(ctx context.Context, b *bench) (err error) {
	if err := errors.Join(b.stopKick(ctx), b.awaitRollouts(ctx, b.shape.sharedConsumers()), b.awaitControlPlane(ctx)); err != nil {
		return err
	}
	keys := b.shape.sharedConsumers()[:min(b.shape.Sharers, b.options.sample)]
	b.out.begin("restarting %d consumers without KICK", len(keys))
	from := checkpoint{at: time.Now()}
	to := checkpoint{}
	if from.plane, err = b.controlPlane(nil); err != nil {
		return err
	}
	errs := make([]error, len(keys))
	workqueue.ParallelizeUntil(ctx, defaultConcurrency, len(keys), func(i int) {
		_, errs[i] = b.restarts(ctx, keys[i:i+1], func() (time.Time, error) { return time.Now(), b.k8s.restart(ctx, keys[i], "sampled") })
	})
	to.plane, err = b.controlPlane(nil)
	if err := errors.Join(append(errs, err, ctx.Err())...); err != nil {
		return err
	}
	to.at = time.Now()
	b.report.addRate("many consumers, reference client", from, to, len(keys))
	return nil
}
