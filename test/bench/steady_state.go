package main

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// constantReads are the reads of a start that do not depend on the size of the cluster, with a margin for a few more.
const constantReads = 40

// adoption starts KICK on a cluster it has never seen and in which nothing is stale.
func adoption(ctx context.Context, b *bench) error {
	mark := b.bed.Audit().Mark()
	began := time.Now()
	if err := b.kick.start(ctx); err != nil {
		return err
	}
	if err := b.watcher.settled(ctx, b.shape.everyWorkload(), v1alpha1.PhaseNoLongerRequired); err != nil {
		return err
	}
	took := time.Since(began)
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return err
	}
	b.report.Traffic["adoption"] = traffic
	b.report.Adoption = took
	b.report.add("adoption", "until every workload is settled", took.Seconds(), "s")
	// The requests for a shared source take a while to create, so a consumer's Pods may be listed both before and after it has one.
	checks := readsPerCheck*b.shape.Workloads() + b.shape.Sharers
	b.report.add("adoption", "reads", float64(traffic.Reads()), "").atMost(float64(b.shape.Sources() + checks + constantReads))
	b.report.add("adoption", "writes", float64(traffic.Writes()), "").atMost(adoptionWrites(b.shape))
	return b.reportUsage("adoption")
}

// plainRestart stops KICK and starts it again, with nothing changed.
func plainRestart(ctx context.Context, b *bench) error {
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	mark := b.bed.Audit().Mark()
	began := time.Now()
	if err := b.kick.start(ctx); err != nil {
		return err
	}
	if err := b.kick.ready(ctx); err != nil {
		return err
	}
	ready := time.Since(began)
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return err
	}
	b.report.Traffic["restart"] = traffic
	b.report.add("restart, nothing changed", "until ready", ready.Seconds(), "s").atMost(10)
	b.report.add("restart, nothing changed", "reads of sources", float64(traffic.SourceReads()-keyReads), "").atMost(0)
	b.report.add("restart, nothing changed", "writes", float64(traffic.Writes()), "").atMost(0)
	return b.reportUsage("restart, nothing changed")
}

// keyReads is the read of the Secret that holds the key of the fingerprints, once at each start.
const keyReads = 1

// standby starts a second replica beside the leader, and stops it again.
func standby(ctx context.Context, b *bench) error {
	leader, err := b.kick.process()
	if err != nil {
		return err
	}
	mark := b.bed.Audit().Mark()
	if err := b.kick.scale(ctx, 2); err != nil {
		return err
	}
	if err := b.kick.replicasReady(ctx, 2); err != nil {
		return err
	}
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return err
	}
	usages, err := b.kick.usages()
	if err != nil {
		return err
	}
	b.report.Traffic["standby"] = traffic
	leading := usages[leader.PID]
	delete(usages, leader.PID)
	if len(usages) != 1 {
		return fmt.Errorf("find the replica that stands by: there are %d beside the leader", len(usages))
	}
	for _, replica := range usages {
		b.report.add("standby replica", "RSS of the leader", mebibytes(leading.RSS), "MiB")
		b.report.add("standby replica", "RSS of the standby", mebibytes(replica.RSS), "MiB")
		b.report.add("standby replica", "RSS of the standby", float64(replica.RSS)/float64(leading.RSS), "times the leader's").atMost(1)
	}
	b.report.add("standby replica", "writes", float64(traffic.Writes()), "").atMost(0)
	if err := b.kick.start(ctx); err != nil {
		return err
	}
	return b.kick.ready(ctx)
}

// touches annotates sources as a tool that owns none of their content, which must cause only shared writes of the ledger.
func touches(ctx context.Context, b *bench) error {
	mark := b.bed.Audit().Mark()
	keys := b.shape.apps(0, b.shape.Touches)
	err := parallel(ctx, len(keys), func(i int) error {
		annotation := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"annotations":{"touched":"yes"}}}`))
		return b.k8s.Patch(ctx, secret(keys[i].Namespace, keys[i].Name, 0), annotation, client.FieldOwner("annotator"))
	})
	if err != nil {
		return fmt.Errorf("touch Secrets: %w", err)
	}
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return err
	}
	b.report.Traffic["touches"] = traffic
	measure := fmt.Sprintf("%d metadata touches", len(keys))
	b.report.add(measure, "reads", float64(traffic.Reads()), "").atMost(float64(len(keys)))
	b.report.add(measure, "writes", float64(traffic.Writes()), "").atMost(float64(min(len(keys), b.shape.Namespaces)))
	return nil
}

// idle makes some requests wait for a closed schedule, and then measures KICK while nothing happens.
func idle(ctx context.Context, b *bench) error {
	keys := b.shape.apps(0, b.shape.Waiting)
	if err := closeSchedules(ctx, b, keys); err != nil {
		return err
	}
	if _, err := b.k8s.change(ctx, keys...); err != nil {
		return err
	}
	if err := b.watcher.settled(ctx, keys, v1alpha1.PhaseWaitingForGate); err != nil {
		return err
	}
	if _, err := b.kick.waitForIdleTraffic(ctx, b.bed.Audit().Mark()); err != nil {
		return err
	}
	before, err := b.kick.usage()
	if err != nil {
		return err
	}
	mark := b.bed.Audit().Mark()
	if err := sleep(ctx, b.options.idle); err != nil {
		return err
	}
	traffic, err := b.kick.trafficSince(mark)
	if err != nil {
		return err
	}
	after, err := b.kick.usage()
	if err != nil {
		return err
	}
	b.report.Traffic["idle"] = traffic
	name := fmt.Sprintf("idle %s, %d requests wait", b.options.idle, len(keys))
	b.report.add(name, "requests except watches, health checks and the lease", float64(traffic.Total()), "").atMost(0)
	b.report.add(name, "CPU", 100*(after.CPU-before.CPU).Seconds()/b.options.idle.Seconds(), "% of a core").atMost(0.5)
	b.report.add(name, "RSS", mebibytes(after.RSS), "MiB")
	if err := b.reportUsage(name); err != nil {
		return err
	}
	return openSchedules(ctx, b, keys)
}

// closeSchedules makes the workloads' policies forbid restarts for months.
func closeSchedules(ctx context.Context, b *bench, keys []client.ObjectKey) error {
	const window = `{"spec":{"schedule":{"windows":[{"kind":"Allow","cron":"0 0 1 %d *","duration":"1h"}]}}}`
	month := time.Now().AddDate(0, 6, 0).Month()
	return parallel(ctx, len(keys), func(i int) error { return b.k8s.patch(ctx, policy(keys[i].Namespace), window, month) })
}

// openSchedules lets the waiting workloads restart. Later phases change the same workloads, and would wait for months.
func openSchedules(ctx context.Context, b *bench, keys []client.ObjectKey) error {
	err := parallel(ctx, len(keys), func(i int) error { return b.k8s.patch(ctx, policy(keys[i].Namespace), `{"spec":{"schedule":null}}`) })
	if err != nil {
		return err
	}
	return b.watcher.settled(ctx, keys, v1alpha1.PhaseSucceeded)
}
