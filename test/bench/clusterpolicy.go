package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/loopback"
)

// onePolicy compares the policies of all namespaces with one ClusterKickPolicy in their place, and then restores them. It measures
// the live heap, because resident memory varies between starts by more than all policies take.
func onePolicy(ctx context.Context, b *bench) error {
	var ports loopback.Ports
	port, err := ports.Free()
	if err != nil {
		return err
	}
	defer ports.Release(port)
	profiler := loopback.Address(port)
	err = errors.Join(b.kick.stop(ctx),
		b.install(ctx, false, "--force-conflicts", "--set=extraArgs={--pprof-bind-address="+profiler+"}"))
	if err != nil {
		return err
	}
	if err := costUnder(ctx, b, "a KickPolicy in each namespace", profiler); err != nil {
		return err
	}
	one := &v1alpha1.ClusterKickPolicy{
		Name: policyName,
		Spec: v1alpha1.ClusterKickPolicySpec{Discovery: &v1alpha1.Discovery{}, Restart: policy("").Spec.Restart},
	}
	var many []client.Object
	for _, namespace := range b.shape.namespaces() {
		many = append(many, policy(namespace))
	}
	err = errors.Join(b.k8s.Create(ctx, one), parallel(ctx, len(many), func(i int) error { return b.k8s.Delete(ctx, many[i]) }))
	if err != nil {
		return err
	}
	if err := costUnder(ctx, b, "one ClusterKickPolicy", profiler); err != nil {
		return err
	}
	return errors.Join(b.k8s.create(ctx, many), b.k8s.Delete(ctx, one))
}

// costUnder reports the memory of a KICK that has just started, and the requests of its start and of a few changes.
func costUnder(ctx context.Context, b *bench, name, profiler string) error {
	// A start also refreshes the sampled status of policies that have just changed. Only the second start is measured.
	if _, err := b.kick.restart(ctx); err != nil {
		return err
	}
	mark := b.bed.Audit().Mark()
	if _, err := b.kick.restart(ctx); err != nil {
		return err
	}
	start, err := b.kick.trafficSince(mark)
	if err != nil {
		return err
	}
	fmt.Fprintf(b.out, "a start with %s: %s\n", name, start)
	heap, err := liveHeap(ctx, profiler)
	if err != nil {
		return err
	}
	got, err := b.record(ctx, name, b.restartOneByOne)
	b.report.add(name, "live heap after a start", float64(heap>>10), "KiB")
	b.report.add(name, "requests of a start", float64(start.Total()), "")
	b.report.add(name, "requests per change", got.RequestsPerRestart, "").atMost(requestsPerChange)
	return err
}

// liveHeap collects the manager's garbage and returns what is left. Pools are emptied only by a second collection.
func liveHeap(ctx context.Context, profiler string) (bytes int64, err error) {
	var page string
	for range 3 {
		if _, page, err = loopback.Get(ctx, "http://"+profiler+"/debug/pprof/heap?gc=1&debug=1", nil); err != nil {
			return 0, err
		}
	}
	_, value, _ := strings.Cut(page, "# HeapAlloc = ")
	_, err = fmt.Sscan(value, &bytes)
	return bytes, err
}
