package main

import (
	"context"
	"fmt"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// referenceAnnotation is the annotation that the reference client sets. KICK's webhook protects restartedAt, so the client uses another
// key.
const referenceAnnotation = "bench.kick.dev/changed-to"

// reference is a minimal client that restarts workloads, with no state and no gates. When a source changes, it reads the source and
// patches each consumer's template. Its times show the speed of the machine.
type reference struct {
	bench *bench
	ctx   context.Context
	jobs  chan job
	// sameName holds the workloads. Each has the same name as its own sources.
	sameName map[client.ObjectKey]bool
	// failed ends the measurement with an error.
	failed func(error)
}

// job is a source and one of its consumers.
type job struct {
	source   client.Object
	consumer client.ObjectKey
}

// comparison measures the reference in place of KICK, which it stops.
func comparison(ctx context.Context, b *bench) error {
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	var workers sync.WaitGroup
	r := &reference{bench: b, ctx: ctx, jobs: make(chan job, b.shape.Workloads()), failed: stop, sameName: map[client.ObjectKey]bool{}}
	for _, key := range b.shape.everyWorkload() {
		r.sameName[key] = true
	}
	for range loaders {
		workers.Go(r.work)
	}
	defer workers.Wait()
	defer stop(nil)
	if err := r.watch(); err != nil {
		return err
	}
	return measureOther(ctx, b, "reference")
}

// measureOther repeats KICK's experiments with another tool in its place, and compares the two.
func measureOther(ctx context.Context, b *bench, tool string) error {
	b.replaced = true
	b.report.Others[tool] = map[string]Latencies{}
	for _, e := range []struct {
		name string
		run  experiment
	}{{"change", b.restartOneByOne}, {"fan-out", b.restartSharedConsumers}, {"burst", b.restartBurst}} {
		kick, measured := b.report.Stamps[e.name]
		if !measured {
			continue
		}
		latencies, err := e.run(ctx)
		if err != nil {
			return fmt.Errorf("%s of %s: %w", e.name, tool, err)
		}
		name := tool + ", " + e.name
		other := latenciesOf(latencies)
		b.report.Others[tool][e.name] = other
		b.report.addLatencies(name, other)
		b.report.add(name, "KICK against it, p50", float64(kick.P50)/float64(other.P50), "times")
		b.report.add(name, "KICK against it, p99", float64(kick.P99)/float64(other.P99), "times")
	}
	return nil
}

// watch follows the sources by their metadata, and turns each change into jobs.
func (r *reference) watch() error {
	watches, err := cache.New(r.bench.config, cache.Options{Scheme: scheme, DefaultTransform: cache.TransformStripManagedFields()})
	if err != nil {
		return fmt.Errorf("watch sources: %w", err)
	}
	for kind, typed := range map[string]client.Object{"Secret": &corev1.Secret{}, "ConfigMap": &corev1.ConfigMap{}} {
		object := &metav1.PartialObjectMetadata{}
		object.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind(kind))
		informer, err := watches.GetInformer(r.ctx, object, cache.BlockUntilSynced(false))
		if err != nil {
			return fmt.Errorf("watch %s: %w", kind, err)
		}
		if _, err := informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{UpdateFunc: func(_, object any) {
			r.changed(object.(*metav1.PartialObjectMetadata), typed)
		}}); err != nil {
			return fmt.Errorf("watch %s: %w", kind, err)
		}
	}
	go func() { _ = watches.Start(r.ctx) }()
	if !watches.WaitForCacheSync(r.ctx) {
		return fmt.Errorf("watch sources: %w", context.Cause(r.ctx))
	}
	return nil
}

// changed makes a job of each consumer.
func (r *reference) changed(shown *metav1.PartialObjectMetadata, kind client.Object) {
	source := kind.DeepCopyObject().(client.Object)
	source.SetNamespace(shown.Namespace)
	source.SetName(shown.Name)
	var consumers []client.ObjectKey
	switch key := client.ObjectKeyFromObject(shown); {
	case shown.Namespace == sharedNamespace && shown.Name == sharedName:
		consumers = r.bench.shape.sharedConsumers()
	case r.sameName[key]:
		consumers = []client.ObjectKey{key}
	}
	for _, consumer := range consumers {
		select {
		case r.jobs <- job{source, consumer}:
		case <-r.ctx.Done():
		}
	}
}

func (r *reference) work() {
	for {
		select {
		case <-r.ctx.Done():
			return
		case next := <-r.jobs:
			if err := r.restart(next); err != nil && r.ctx.Err() == nil {
				r.failed(err)
			}
		}
	}
}

func (r *reference) restart(next job) error {
	source := next.source.DeepCopyObject().(client.Object)
	if err := r.bench.k8s.Get(r.ctx, client.ObjectKeyFromObject(source), source); err != nil {
		return fmt.Errorf("read the source: %w", err)
	}
	return r.bench.k8s.restart(r.ctx, next.consumer, source.GetResourceVersion())
}

// restart changes the Pod template of a workload, as the reference client does.
func (c *cluster) restart(ctx context.Context, key client.ObjectKey, value string) error {
	consumer := &appsv1.Deployment{Namespace: key.Namespace, Name: key.Name}
	return c.patch(ctx, consumer, `{"spec":{"template":{"metadata":{"annotations":{%q:%q}}}}}`, referenceAnnotation, value)
}
