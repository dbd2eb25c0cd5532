package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/fixture"
	"github.com/kick-dev/kick/test/testbed"
)

const (
	slowNamespace = "bench-slow"
	// slowPerKind is the number of Deployments, and that of StatefulSets.
	slowPerKind                             = 15
	slowDeploymentPods, slowStatefulSetPods = 20, 5
	slowStartDelay, slowStopDelay           = "12s", "2s"
)

// slow repeats the deploys and the shared change with rollouts that take about a minute. The workloads stay in the cluster.
func slow(ctx context.Context, b *bench) error {
	if err := slowDeploys(ctx, b); err != nil {
		return err
	}
	keys := keysOf(slowWorkloads())
	change := func() (time.Time, error) {
		return time.Now(), b.k8s.patch(ctx, configMap(slowNamespace, sharedName, 0), `{"data":{"value":"%d"}}`, b.k8s.revision.Add(1))
	}
	restart := func(ctx context.Context) ([]time.Duration, error) { return b.restarts(ctx, keys, change) }
	return b.compareCanary(ctx, "slow", slowName, seriesStep{"fan-out", "1 change, %d consumers", keys, restart})
}

var slowName = fmt.Sprintf("%d slow Deployments and StatefulSets", 2*slowPerKind)

// slowDeploys is the first half of slow.
func slowDeploys(ctx context.Context, b *bench) error {
	workloads := slowWorkloads()
	if err := b.createSlowWorkloads(ctx, workloads); err != nil {
		return err
	}
	if err := b.useSettings(ctx, defaultSettings); err != nil {
		return err
	}
	return b.measureDeploys(ctx, "slow deploys", "deploys of "+slowName, workloads)
}

func slowWorkloads() (workloads []client.Object) {
	for i := range slowPerKind {
		workloads = append(workloads, slowDeployment(fmt.Sprintf("web-%02d", i)), slowStatefulSet(fmt.Sprintf("db-%02d", i)))
	}
	return workloads
}

// createSlowWorkloads creates workloads that each have a Secret and a ConfigMap, and share a further ConfigMap.
func (b *bench) createSlowWorkloads(ctx context.Context, workloads []client.Object) error {
	sources := []client.Object{configMap(slowNamespace, sharedName, 1)}
	for _, w := range workloads {
		sources = append(sources, secret(slowNamespace, w.GetName(), 1), configMap(slowNamespace, w.GetName(), 1))
	}
	namespace := &corev1.Namespace{Name: slowNamespace}
	// Timestamps have whole seconds, and the Pods have to be newer than their sources beyond doubt.
	if err := errors.Join(b.k8s.create(ctx, []client.Object{namespace}, sources), sleep(ctx, 2*time.Second)); err != nil {
		return err
	}
	if err := errors.Join(b.k8s.create(ctx, workloads), b.awaitRollouts(ctx, keysOf(workloads))); err != nil {
		return err
	}
	if err := b.k8s.create(ctx, []client.Object{policy(slowNamespace)}); err != nil {
		return err
	}
	b.addedNamespaces = append(b.addedNamespaces, slowNamespace)
	return b.watcher.settled(ctx, keysOf(workloads), v1alpha1.PhaseNoLongerRequired)
}

func slowDeployment(name string) *appsv1.Deployment {
	key := client.ObjectKey{Namespace: slowNamespace, Name: name}
	d := deployment(key, fixture.FromSecret(name), fromConfigMap(name), fromConfigMap(sharedName))
	d.Spec.Replicas = new(int32(slowDeploymentPods))
	d.Spec.Template.Labels[testbed.LabelStartDelay] = slowStartDelay
	d.Spec.Template.Labels[testbed.LabelStopDelay] = slowStopDelay
	return d
}

func slowStatefulSet(name string) *appsv1.StatefulSet {
	d := slowDeployment(name)
	return &appsv1.StatefulSet{ObjectMeta: d.ObjectMeta, Spec: appsv1.StatefulSetSpec{
		Replicas: new(int32(slowStatefulSetPods)), Selector: d.Spec.Selector, Template: d.Spec.Template,
		PodManagementPolicy: appsv1.ParallelPodManagement,
	}}
}
