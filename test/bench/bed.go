package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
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
	out     io.Writer
	report  *Report

	bed    *testbed.Testbed
	config *rest.Config
	k8s    *cluster
	kick   *manager
	sight  *sight
	// replaced is set once KICK has stopped for good and another tool restarts the workloads.
	replaced bool
}

// start boots a control plane, installs KICK and loads the shape. It leaves KICK stopped, so the first phase shows an adoption.
func (b *bench) start(ctx context.Context, defaults bool) error {
	program, err := filepath.Abs(b.options.manager)
	if err != nil {
		return fmt.Errorf("find the manager: %w", err)
	}
	binaries, err := testbed.Build(ctx, testbed.BuildOptions{Out: b.out})
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "kick-bench-")
	if err != nil {
		return fmt.Errorf("make a folder: %w", err)
	}
	b.bed, err = testbed.Start(ctx, testbed.Options{
		Dir: dir, Binaries: binaries, CertManager: true, Images: map[string]string{image: program}, Out: b.out,
		PodHook: func(_ *corev1.Pod, _ string, launch *testbed.PodLaunch) { maps.Copy(launch.Env, b.options.environment) },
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
	if err := b.install(ctx, defaults); err != nil {
		return err
	}
	if b.sight, err = watchCluster(ctx, b.config); err != nil {
		return err
	}
	return b.load(ctx, defaults)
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

// load creates the shape. The policies come first, because they need KICK's webhook. KICK is stopped for the rest.
func (b *bench) load(ctx context.Context, defaults bool) error {
	began := time.Now()
	var namespaces, policies []client.Object
	for _, name := range b.shape.namespaces() {
		namespaces = append(namespaces, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
		everything := policy(name)
		if defaults {
			everything.Spec.Restart = v1alpha1.Restart{}
		}
		policies = append(policies, everything)
	}
	if err := b.k8s.create(ctx, namespaces, policies); err != nil {
		return err
	}
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	workloads := b.shape.workloads()
	if err := b.k8s.create(ctx, b.shape.stock(), workloads); err != nil {
		return err
	}
	err := poll(ctx, time.Second, "the workloads to be rolled out", func() (bool, error) {
		return b.sight.rolledOut(keysOf(workloads)) == len(workloads), nil
	})
	fmt.Fprintf(b.out, "loaded %d workloads in %s\n", len(workloads), time.Since(began).Round(time.Second))
	return err
}

// reportUsage adds the peak memory and the CPU time of KICK's process to the report.
func (b *bench) reportUsage(phase string) error {
	usage, err := b.kick.usage()
	if err != nil {
		return err
	}
	b.report.add(phase, "peak RSS since the last start", mebibytes(usage.PeakRSS), "MiB").atMost(peakMebibytes)
	b.report.add(phase, "CPU since the last start", usage.CPU.Seconds(), "s")
	return nil
}
