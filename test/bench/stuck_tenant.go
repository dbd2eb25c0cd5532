package main

import (
	"context"
	"fmt"
	"math"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

const (
	stuckNamespace = "bench-stuck"
	// stuckOfS is how many restarts cannot move on shape S. besideStuckSeconds is the target for a change in another namespace.
	stuckOfS, besideStuckSeconds = 1000, 15
	// shareOfOneNamespace is how much of the default concurrency limit a single namespace gets.
	shareOfOneNamespace = 40
)

// stuckTenant measures a change in one namespace, while the restarts of another fill the cluster's concurrency limit and cannot move. The
// stuck workloads stay in the cluster.
func stuckTenant(ctx context.Context, b *bench) error {
	if err := b.useSettings(ctx, defaultSettings); err != nil {
		return err
	}
	stuck, err := b.createTenantWithFullQuota(ctx)
	if err != nil {
		return err
	}
	other := b.shape.apps(b.shape.Namespaces*workloadsPerNamespace-1, 1)
	if err := awaitInterval(ctx, b, other); err != nil {
		return err
	}
	if err := b.k8s.patch(ctx, configMap(stuckNamespace, sharedName, 0), `{"data":{"value":"new"}}`); err != nil {
		return err
	}
	err = poll(ctx, intervalFor(stuck), "the stuck restarts to fill the limit", func() (bool, error) {
		return b.watcher.in(stuck, v1alpha1.PhaseExecuting) >= min(len(stuck), shareOfOneNamespace), nil
	})
	if err != nil {
		return err
	}
	latencies, err := b.restartApps(ctx, other...)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("%d restarts of one namespace cannot move", len(stuck))
	begun := b.watcher.in(stuck, v1alpha1.PhaseExecuting)
	b.report.add(name, "change → restart in another namespace", latencies[0].Seconds(), "s").atMost(besideStuckSeconds)
	b.report.add(name, "stuck restarts that have begun", float64(begun), "").atMost(defaultConcurrency)
	return nil
}

// createTenantWithFullQuota creates workloads that share a ConfigMap, and a quota that admits no further Pod.
func (b *bench) createTenantWithFullQuota(ctx context.Context) ([]client.ObjectKey, error) {
	var consumers []client.Object
	for i := range max(1, int(math.Round(stuckOfS*min(1, b.options.scale)))) {
		key := client.ObjectKey{Namespace: stuckNamespace, Name: fmt.Sprintf("stuck-%04d", i)}
		consumers = append(consumers, deployment(key, fromConfigMap(sharedName)))
	}
	keys := keysOf(consumers)
	namespace := &corev1.Namespace{Name: stuckNamespace}
	err := b.k8s.create(ctx, []client.Object{namespace}, []client.Object{configMap(stuckNamespace, sharedName, 1)}, consumers)
	if err != nil {
		return nil, err
	}
	if err := b.awaitRollouts(ctx, keys); err != nil {
		return nil, err
	}
	dayLong := policy(stuckNamespace)
	// With a canary, the tenant would start one restart at a time, and never fill the limit.
	dayLong.Spec.Restart = v1alpha1.Restart{Canary: new(int32(0)), RolloutDeadline: &v1alpha1.Duration{Duration: 24 * time.Hour}}
	quota := &corev1.ResourceQuota{
		Namespace: stuckNamespace, Name: "pods",
		Spec: corev1.ResourceQuotaSpec{Hard: corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1")}},
	}
	if err := b.k8s.create(ctx, []client.Object{quota, dayLong}); err != nil {
		return nil, err
	}
	return keys, b.watcher.settled(ctx, keys, v1alpha1.PhaseNoLongerRequired)
}
