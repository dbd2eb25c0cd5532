package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/internal/fixture"
	"github.com/kick-dev/kick/test/testbed"
)

const (
	fleetLabel   = "fleet"
	defaultFleet = 200
	// The targets of the requests for that many workloads, and a user who may list the cluster.
	waitRequests, reportRequests = 100, 50
	fleetPolicy                  = `{apiVersion: kick.dev/v1alpha1, kind: ClusterKickPolicy, metadata: {name: all},
  spec: {discovery: {workloadSelector: {}}}}`
)

// pluginCommands only read, or write in a dry run. The number is the target of the requests, zero for none.
var pluginCommands = []struct {
	line        string
	requests    float64
	onlyHealthy bool
}{
	{line: "wait --all -A", requests: waitRequests, onlyHealthy: true},
	{line: "status -A", requests: reportRequests},
	{line: "status --namespace-selector " + fleetLabel},
	{line: "scan -A -o json", requests: reportRequests},
	{line: "explain --all -A"},
	{line: "explain configmap/" + sharedName + " -A"},
	{line: "doctor"},
	{line: "preview -f -"},
	{line: "timeline -A"},
	{line: "migrate -A"},
	{line: "restart --all --dry-run --namespace-selector " + fleetLabel, onlyHealthy: true},
}

// fleet has Deployments, and a StatefulSet with OnDelete for every two of them. Each has its own Secret, and its namespace's ConfigMap.
type fleet struct{ deployments, statefulSets, secrets []client.Object }

// commands measures the plugin while a fleet is healthy, stale and down. The fleet and its freeze stay, so no phase should follow.
func commands(ctx context.Context, b *bench) error {
	f, err := b.createFleet(ctx)
	if err != nil {
		return err
	}
	for _, state := range []struct {
		name  string
		enter func(context.Context, fleet) error
	}{{"healthy", nil}, {"stale", b.makeStale}, {"down", b.takeDown}} {
		if state.enter != nil {
			if err := state.enter(ctx, f); err != nil {
				return err
			}
		}
		if _, err := b.kick.waitForIdleTraffic(ctx, b.bed.Audit().Mark()); err != nil {
			return err
		}
		if err := b.measureCommands(ctx, state.name, state.enter == nil); err != nil {
			return err
		}
	}
	return nil
}

func (b *bench) measureCommands(ctx context.Context, state string, healthy bool) error {
	for _, c := range pluginCommands {
		if c.onlyHealthy && !healthy {
			continue
		}
		mark := b.bed.Audit().Mark()
		command := exec.CommandContext(ctx, b.options.plugin, append(strings.Fields(c.line), "--kubeconfig", b.bed.Kubeconfig())...)
		command.Stdin = strings.NewReader(fleetPolicy)
		var problems strings.Builder
		command.Stderr = &problems
		peak, err := runForPeak(command)
		_, exited := errors.AsType[*exec.ExitError](err)
		if onlyReports := exited && !strings.Contains(problems.String(), "error:"); err != nil && !onlyReports {
			return fmt.Errorf("run %s: %w: %.500s", c.line, err, &problems)
		}
		requests, err := b.pluginRequests(mark)
		if err != nil {
			return err
		}
		name := fmt.Sprintf("%s, %d workloads in %d namespaces, %s", c.line, b.options.fleet, b.options.fleetNamespaces, state)
		if row := b.report.add(name, "requests", float64(requests), ""); c.requests > 0 && b.options.fleet <= defaultFleet {
			row.atMost(c.requests)
		}
		b.report.add(name, "CPU of the plugin", (command.ProcessState.UserTime() + command.ProcessState.SystemTime()).Seconds(), "s")
		b.report.add(name, "peak RSS of the plugin", mebibytes(peak), "MiB")
	}
	return nil
}

func (b *bench) createFleet(ctx context.Context) (f fleet, err error) {
	var namespaces, settings []client.Object
	for n := range b.options.fleetNamespaces {
		name := fmt.Sprintf("fleet-%03d", n)
		labelled := metav1.ObjectMeta{Name: name, Labels: map[string]string{fleetLabel: ""}}
		namespaces = append(namespaces, &corev1.Namespace{ObjectMeta: labelled})
		everything := policy(name)
		everything.Spec.Restart.Canary = new(int32(0)) // Each OnDelete workload is to wait for its user.
		settings = append(settings, configMap(name, sharedName, 1), everything)
	}
	for i := range b.options.fleet {
		key := client.ObjectKey{Namespace: namespaces[i%len(namespaces)].GetName(), Name: fmt.Sprintf("app-%04d", i)}
		f.secrets = append(f.secrets, secret(key.Namespace, key.Name, 1))
		d := deployment(key, fixture.FromSecret(key.Name), fromConfigMap(sharedName))
		d.Spec.Strategy = appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}
		if i%3 > 0 {
			f.deployments = append(f.deployments, d)
			continue
		}
		f.statefulSets = append(f.statefulSets, &appsv1.StatefulSet{ObjectMeta: d.ObjectMeta, Spec: appsv1.StatefulSetSpec{
			Replicas: d.Spec.Replicas, Selector: d.Spec.Selector, Template: d.Spec.Template,
			UpdateStrategy: appsv1.StatefulSetUpdateStrategy{Type: appsv1.OnDeleteStatefulSetStrategyType},
		}})
	}
	// Timestamps have whole seconds, and the Pods have to be newer than their sources beyond doubt.
	if err := errors.Join(b.k8s.create(ctx, namespaces, settings, f.secrets), sleep(ctx, 2*time.Second)); err != nil {
		return f, err
	}
	if err := b.k8s.create(ctx, f.statefulSets, f.deployments); err != nil {
		return f, err
	}
	return f, errors.Join(b.awaitRollouts(ctx, keysOf(f.statefulSets)), b.awaitRollouts(ctx, keysOf(f.deployments)))
}

// makeStale changes each Secret. The Deployments wait in a freeze, and the StatefulSets for the deletion of their Pods.
func (b *bench) makeStale(ctx context.Context, f fleet) error {
	freeze := &v1alpha1.ClusterKickPolicy{Name: fleetLabel}
	freeze.Spec.Discovery = &v1alpha1.Discovery{Kinds: []v1alpha1.WorkloadKind{v1alpha1.Deployment}}
	freeze.Spec.Schedule.Windows = []v1alpha1.Window{{Kind: v1alpha1.WindowDeny, From: "2020-01-01"}}
	if err := errors.Join(b.k8s.create(ctx, []client.Object{freeze}), sleep(ctx, 2*time.Second)); err != nil {
		return err
	}
	if _, err := b.k8s.change(ctx, keysOf(f.secrets)...); err != nil {
		return err
	}
	return errors.Join(b.watcher.settled(ctx, keysOf(f.deployments), v1alpha1.PhaseWaitingForGate),
		b.watcher.settled(ctx, keysOf(f.statefulSets), v1alpha1.PhaseExecuting))
}

// takeDown gives each Deployment a template whose Pods never become ready.
func (b *bench) takeDown(ctx context.Context, f fleet) error {
	err := parallel(ctx, len(f.deployments), func(i int) error {
		return b.k8s.patch(ctx, f.deployments[i], `{"spec":{"template":{"metadata":{"labels":{%q:"true"}}}}}`, testbed.LabelNeverReady)
	})
	return errors.Join(err, b.watcher.settled(ctx, keysOf(f.deployments), v1alpha1.PhaseWaitingForRollout))
}
