package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

const (
	image        = "ghcr.io/kick-dev/kick"
	kickSelector = "app.kubernetes.io/name=kick"
	// loaders is how many objects are created, or sources changed, at a time.
	loaders = 32
	nodes   = 3
	// maxWorkloads leaves capacity for rollouts: a node takes 10,000 Pods.
	maxWorkloads = nodes * 9000
)

var scheme = newScheme()

func newScheme() *runtime.Scheme {
	scheme := runtime.NewScheme()
	utilruntime.Must(clientgoscheme.AddToScheme(scheme))
	utilruntime.Must(v1alpha1.AddToScheme(scheme))
	return scheme
}

// bench is one run.
type bench struct {
	options options
	shape   Shape
	out     *progress
	report  *Report

	binaries testbed.Binaries
	bed      *testbed.Testbed
	config   *rest.Config
	k8s      *cluster
	kick     *manager
	watcher  *watcher
	// addedNamespaces are those that a phase has added to the shape, and whose policies follow the settings.
	addedNamespaces []string
	// replaced is set once KICK has stopped for good and another tool restarts the workloads.
	replaced bool
	// launching blocks the start of KICK's container while it is locked.
	launching sync.Mutex
}

// start boots a loaded cluster. KICK is installed and stopped, so the first phase shows a first start.
func (b *bench) start(ctx context.Context, defaults bool) (err error) {
	if b.binaries, err = testbed.Build(ctx, testbed.BuildOptions{Out: b.out}); err != nil {
		return err
	}
	clusters := b.options.clusters
	if clusters == "" {
		if clusters, err = os.MkdirTemp("", "kick-bench-"); err != nil {
			return fmt.Errorf("make a folder: %w", err)
		}
		defer func() { err = errors.Join(err, os.RemoveAll(clusters)) }()
	}
	data, err := b.loaded(ctx, clusters, defaults)
	if err != nil {
		return err
	}
	b.out.begin("starting the control plane with %d workloads", b.shape.Workloads())
	if err := b.boot(ctx, os.TempDir(), data); err != nil {
		return err
	}
	if b.watcher, err = watchCluster(ctx, b.config); err != nil {
		return err
	}
	if err := b.awaitRollouts(ctx, b.shape.everyWorkload()); err != nil {
		return err
	}
	b.out.show(b.status)
	return b.awaitControlPlane(ctx)
}

// boot starts a control plane in a new folder below parent. It begins with a copy of the data of etcd, or empty.
func (b *bench) boot(ctx context.Context, parent, data string) error {
	dir, err := os.MkdirTemp(parent, "kick-bench-")
	if err != nil {
		return fmt.Errorf("make a folder: %w", err)
	}
	b.bed, err = testbed.Start(ctx, testbed.Options{
		Dir: dir, EtcdData: data, Binaries: b.binaries, Nodes: nodes, CertManager: true, Out: b.out,
		Images: map[string]string{image: b.options.manager},
		PodHook: func(_ *corev1.Pod, _ string, launch *testbed.PodLaunch) {
			b.launching.Lock()
			defer b.launching.Unlock()
			maps.Copy(launch.Env, b.options.environment)
		},
	})
	if err != nil {
		return err
	}
	b.config = b.bed.RESTConfig()
	b.config.QPS = -1
	b.k8s = &cluster{}
	b.kick = &manager{bed: b.bed, k8s: b.k8s}
	if b.k8s.Client, err = client.New(b.config, client.Options{Scheme: scheme}); err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	return nil
}

// awaitRollouts waits until the rollouts of the workloads are complete.
func (b *bench) awaitRollouts(ctx context.Context, keys []client.ObjectKey) error {
	return poll(ctx, intervalFor(keys), "the workloads to be rolled out", func() (bool, error) {
		return b.watcher.rolledOut(keys) == len(keys), nil
	})
}

// status says how far the cluster has come, and what KICK has used.
func (b *bench) status() string {
	usage, err := b.kick.usage()
	if err != nil {
		return b.watcher.String() // KICK is stopped, or has two replicas.
	}
	return fmt.Sprintf("%s; KICK: %s", b.watcher, usage)
}

// stop ends the control plane and removes its folder, unless -keep is set.
func (b *bench) stop(ctx context.Context) error {
	if b.bed == nil {
		return nil
	}
	if err := b.bed.Stop(ctx); err != nil {
		return err
	}
	if b.options.keep {
		fmt.Fprintln(b.out, "kept", b.bed.Dir())
		return nil
	}
	return os.RemoveAll(b.bed.Dir())
}

// install installs or upgrades the chart with one replica. Without the defaults, restarts have no limit.
func (b *bench) install(ctx context.Context, defaults bool, settings ...string) error {
	arguments := []string{
		"upgrade", "--install", "kick", b.options.chart, "--namespace", kickNamespace, "--create-namespace", "--wait", "--timeout", "5m",
		"--reset-values", "--set=replicas=1",
	}
	if !defaults {
		arguments = append(arguments, "--set=maxConcurrentRestarts=0")
	}
	if output, err := b.bed.Helm(ctx, slices.Concat(arguments, settings, b.options.helm)...); err != nil {
		return fmt.Errorf("install KICK: %w: %s", err, output)
	}
	return nil
}

// reportUsage adds the peak memory and the CPU time of KICK's process to the report.
func (b *bench) reportUsage(phase string) error {
	usage, err := b.kick.usage()
	if err != nil {
		return err
	}
	b.report.add(phase, "peak RSS since the last start", mebibytes(usage.PeakRSS), "MiB").atMost(peakMebibytes(b.shape))
	b.report.add(phase, "CPU since the last start", usage.CPU.Seconds(), "s")
	return nil
}
