package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// deploys measures the most common work, with the defaults: a tool writes a Secret, a ConfigMap and then the Pod template. The new Pods
// have both changes, so KICK has nothing to restart.
func deploys(ctx context.Context, b *bench) error {
	if err := b.useSettings(ctx, defaultSettings); err != nil {
		return err
	}
	var workloads []client.Object
	for _, key := range b.shape.apps(0, b.shape.Burst) {
		workloads = append(workloads, deployment(key))
	}
	return b.measureDeploys(ctx, "deploys", fmt.Sprintf("%d deploys at once", len(workloads)), workloads)
}

// measureDeploys deploys the workloads at once, and reports the cost under a name.
func (b *bench) measureDeploys(ctx context.Context, experiment, name string, workloads []client.Object) error {
	got, err := b.record(ctx, experiment, func(ctx context.Context) ([]time.Duration, error) { return b.deployApps(ctx, workloads) })
	if err != nil {
		return err
	}
	b.report.add(name, "restarts by KICK", float64(b.report.Traffic[experiment].restarts()), "").atMost(0)
	b.report.add(name, lastReadyRow, got.lastReady.Seconds(), "s")
	b.report.add(name, "requests per deploy", got.RequestsPerRestart, "").atMost(requestsPerDeploy)
	b.report.add(name, "status writes per deploy", got.StatusWrites, "").atMost(statusWritesPerDeploy)
	b.report.add(name, "CPU", got.CPU.Seconds(), "s")
	return nil
}

// deployApps deploys the workloads, and waits until their rollouts are complete and KICK has decided about each.
func (b *bench) deployApps(ctx context.Context, workloads []client.Object) ([]time.Duration, error) {
	keys := keysOf(workloads)
	mark := b.bed.Audit().Mark()
	latencies, err := b.rollouts(ctx, keys, func() (time.Time, error) {
		return time.Now(), parallel(ctx, len(keys), func(i int) error { return b.k8s.deploy(ctx, workloads[i]) })
	})
	if err != nil {
		return nil, err
	}
	// Until KICK has read the changes, a request still shows its last result.
	if _, err := b.kick.waitForIdleTraffic(ctx, mark); err != nil {
		return nil, err
	}
	return latencies, b.watcher.settled(ctx, b.watcher.requested(keys), v1alpha1.PhaseNoLongerRequired, v1alpha1.PhaseSucceeded)
}

// deploy writes a workload's objects in the order in which Helm does.
func (c *cluster) deploy(ctx context.Context, workload client.Object) error {
	key := client.ObjectKeyFromObject(workload)
	revision := c.revision.Add(1)
	return errors.Join(
		c.patch(ctx, secret(key.Namespace, key.Name, 0), `{"stringData":{"value":"%d"}}`, revision),
		c.patch(ctx, configMap(key.Namespace, key.Name, 0), `{"data":{"value":"%d"}}`, revision),
		c.patch(ctx, workload, `{"spec":{"template":{"metadata":{"annotations":{"checksum/config":"%d"}}}}}`, revision))
}
