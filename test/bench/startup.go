package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// probe is a change during a start. Each probe has a workload of its own in every namespace, so no minimum interval delays it.
type probe struct {
	title string
	// app is the number of that workload.
	app int
	// choose waits for the moment of the change, and returns the candidates that fit then.
	choose func(ctx context.Context, b *bench, candidates []client.ObjectKey) ([]client.ObjectKey, error)
}

var (
	firstStartProbes = []probe{
		{"a source that KICK has not read", 9, unread},
		{"a source that KICK has read", 8, requestedAfter(0)},
		{"a source that KICK has read, half way", 7, requestedAfter(0.5)},
	}
	laterStartProbes = []probe{{"as soon as KICK is ready", 6, whenReady}}
)

// unread waits for the first request, and returns the workloads of the namespaces that have no ledger yet.
func unread(ctx context.Context, b *bench, candidates []client.ObjectKey) ([]client.ObjectKey, error) {
	if _, err := requestedAfter(0)(ctx, b, candidates); err != nil {
		return nil, err
	}
	var ledgers v1alpha1.KickLedgerList
	if err := b.k8s.List(ctx, &ledgers); err != nil {
		return nil, fmt.Errorf("list the ledgers: %w", err)
	}
	recorded := sets.Set[string]{}
	for i := range ledgers.Items {
		recorded.Insert(ledgers.Items[i].Namespace)
	}
	return slices.DeleteFunc(candidates, func(key client.ObjectKey) bool { return recorded.Has(key.Namespace) }), nil
}

// requestedAfter waits until a share of the workloads is settled, and returns those that have a request.
func requestedAfter(share float64) func(context.Context, *bench, []client.ObjectKey) ([]client.ObjectKey, error) {
	return func(ctx context.Context, b *bench, candidates []client.ObjectKey) (requested []client.ObjectKey, err error) {
		err = poll(ctx, 100*time.Millisecond, "the first start to get under way", func() (bool, error) {
			requested = b.watcher.requested(candidates)
			settled := b.watcher.in(candidates, v1alpha1.PhaseNoLongerRequired)
			return len(requested) > 0 && settled >= int(share*float64(len(candidates))), nil
		})
		return requested, err
	}
}

func whenReady(ctx context.Context, b *bench, candidates []client.ObjectKey) ([]client.ObjectKey, error) {
	return candidates, b.kick.ready(ctx)
}

// startProbed starts KICK, makes the changes of the probes, and reports how long each takes until its restart.
func (b *bench) startProbed(ctx context.Context, name string, probes []probe) error {
	if err := b.kick.start(ctx); err != nil {
		return err
	}
	latencies := make([][]time.Duration, len(probes))
	err := parallel(ctx, len(probes), func(i int) error {
		suitable, err := probes[i].choose(ctx, b, b.shape.apps(probes[i].app*b.shape.Namespaces, b.shape.Namespaces))
		if err == nil && len(suitable) > 0 {
			latencies[i], err = b.restartApps(ctx, suitable[len(suitable)-1])
		}
		return err
	})
	for i, p := range probes {
		if len(latencies[i]) == 0 {
			fmt.Fprintf(b.out, "  not measured: a change of %s\n", p.title)
			continue
		}
		fmt.Fprintf(b.out, "  change → restart, %s: %s\n", p.title, latencies[i][0].Round(time.Millisecond))
		b.report.add(name, "change → restart, "+p.title, latencies[i][0].Seconds(), "s").atMost(duringStartSeconds)
	}
	return err
}

// firstStart is the adoption with the defaults, and with a few changes while it lasts.
func firstStart(ctx context.Context, b *bench) error {
	const name = "first start"
	mark := b.bed.Audit().Mark()
	began := time.Now()
	if err := b.startProbed(ctx, name, firstStartProbes); err != nil {
		return err
	}
	if err := b.watcher.settled(ctx, b.shape.everyWorkload(), v1alpha1.PhaseNoLongerRequired, v1alpha1.PhaseSucceeded); err != nil {
		return err
	}
	b.report.Adoption = time.Since(began)
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	usage, failure := b.kick.usage()
	if err := errors.Join(err, failure); err != nil {
		return err
	}
	b.report.Traffic["adoption"] = traffic
	b.report.add(name, "until every workload is settled", b.report.Adoption.Seconds(), "s")
	b.report.addCost(name, "workload", resourceUse{usage.CPU, traffic.Total()}, b.shape.Workloads())
	return b.reportUsage(name)
}

// laterStart starts KICK again when every workload has a request, and makes a change at once.
func laterStart(ctx context.Context, b *bench) error {
	const name = "start with requests"
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	// The Deployment counts the previous Pod as ready for a moment longer.
	if err := b.kick.replicasReady(ctx, 0); err != nil {
		return err
	}
	mark := b.bed.Audit().Mark()
	if err := b.startProbed(ctx, name, laterStartProbes); err != nil {
		return err
	}
	if err := b.kick.idle(ctx); err != nil {
		return err
	}
	traffic, err := b.kick.waitForIdleTraffic(ctx, mark)
	if err != nil {
		return err
	}
	b.report.Traffic["restart"] = traffic
	return b.reportUsage(name)
}
