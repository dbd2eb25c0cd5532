package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// The leaked Secret has a copy in every second namespace of the shape, with so many consumers each.
const leakedName, consumersOfACopy = "leaked", 3

// leakSeconds is the target of kubectl kick restart secret/NAME -A on shape S.
const leakSeconds = 30

// leak measures how soon the plugin has requested the restarts of all consumers of a Secret during a freeze. The consumers stay in the
// cluster, so the phase comes after those that depend on the shape.
func leak(ctx context.Context, b *bench) error {
	var copies, consumers []client.Object
	for n := range max(1, b.shape.Namespaces/2) {
		copies = append(copies, secret(namespaceOf(n), leakedName, 1))
		for i := range consumersOfACopy {
			key := client.ObjectKey{Namespace: namespaceOf(n), Name: fmt.Sprintf("%s-%d", leakedName, i)}
			consumer := deployment(key, corev1.EnvFromSource{
				SecretRef: &corev1.SecretEnvSource{Name: leakedName},
			})
			consumer.Labels = map[string]string{leakedName: "true"}
			consumers = append(consumers, consumer)
		}
	}
	freeze := &v1alpha1.ClusterKickPolicy{Name: leakedName}
	freeze.Spec.Discovery = &v1alpha1.Discovery{WorkloadSelector: metav1.LabelSelector{MatchLabels: consumers[0].GetLabels()}}
	freeze.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, From: "2020-01-01"}}
	keys := keysOf(consumers)
	if err := b.k8s.create(ctx, []client.Object{freeze}, copies, consumers); err != nil {
		return err
	}
	if err := b.awaitRollouts(ctx, keys); err != nil {
		return err
	}
	time.Sleep(time.Second) // The Pods have to be older than the change by their timestamps.
	if _, err := b.k8s.change(ctx, keysOf(copies)...); err != nil {
		return err
	}
	if err := b.watcher.settled(ctx, keys, v1alpha1.PhaseWaitingForGate); err != nil {
		return err
	}
	var took time.Duration
	latencies, err := b.restarts(ctx, keys, func() (time.Time, error) {
		began := time.Now()
		out, err := exec.CommandContext(ctx, b.options.plugin,
			"restart", "secret/"+leakedName, "-A", "--override", "--kubeconfig", b.bed.Kubeconfig()).CombinedOutput()
		took = time.Since(began)
		if err != nil {
			return began, fmt.Errorf("run the plugin: %w: %s", err, out)
		}
		return began, nil
	})
	if err != nil {
		return err
	}
	name := fmt.Sprintf("leak, %d consumers in %d namespaces", len(consumers), len(copies))
	b.report.add(name, "until the command returns", took.Seconds(), "s").atMost(leakSeconds)
	b.report.add(name, "until the last restart begins", slices.Max(latencies).Seconds(), "s")
	return b.k8s.Delete(ctx, freeze)
}
