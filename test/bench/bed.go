package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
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
	k8s    client.Client
	sight  *sight
	// revision numbers the values that sources are changed to.
	revision atomic.Int64
	// replaced is set once KICK has stopped for good and another tool restarts the workloads.
	replaced bool
}

// start boots a control plane, installs KICK and loads the shape. It leaves KICK stopped, so the first phase shows an adoption.
func (b *bench) start(ctx context.Context) error {
	manager, err := filepath.Abs(b.options.manager)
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
		Dir: dir, Binaries: binaries, CertManager: true, Images: map[string]string{image: manager}, Out: b.out,
		PodHook: func(_ *corev1.Pod, _ string, launch *testbed.PodLaunch) { maps.Copy(launch.Env, b.options.environment) },
	})
	if err != nil {
		return err
	}
	b.config = b.bed.RESTConfig()
	b.config.QPS = -1
	if b.k8s, err = client.New(b.config, client.Options{Scheme: scheme}); err != nil {
		return fmt.Errorf("connect: %w", err)
	}
	if err := b.install(ctx, "--set=maxConcurrentRestarts=0"); err != nil {
		return err
	}
	if b.sight, err = watchCluster(ctx, b.config); err != nil {
		return err
	}
	return b.load(ctx)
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

// install installs or upgrades the chart with one replica and the given settings.
func (b *bench) install(ctx context.Context, settings ...string) error {
	arguments := []string{
		"upgrade", "--install", "kick", b.options.chart, "--namespace", kickNamespace, "--create-namespace", "--wait", "--timeout", "5m",
		"--reset-values", "--set=replicas=1",
	}
	if output, err := b.bed.Helm(ctx, slices.Concat(arguments, settings, b.options.helm)...); err != nil {
		return fmt.Errorf("install KICK: %w: %s", err, output)
	}
	return nil
}

// load creates the shape. The policies come first, because they need KICK's webhook. KICK is stopped for the rest.
func (b *bench) load(ctx context.Context) error {
	began := time.Now()
	var namespaces, policies []client.Object
	for _, name := range b.shape.namespaces() {
		namespaces = append(namespaces, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
		policies = append(policies, policy(name))
	}
	if err := b.create(ctx, namespaces, policies); err != nil {
		return err
	}
	if err := b.stopKick(ctx); err != nil {
		return err
	}
	workloads := b.shape.workloads()
	if err := b.create(ctx, b.shape.stock(), workloads); err != nil {
		return err
	}
	err := poll(ctx, time.Second, "the workloads to be rolled out", func() (bool, error) {
		return b.sight.rolledOut(keysOf(workloads)) == len(workloads), nil
	})
	fmt.Fprintf(b.out, "loaded %d workloads in %s\n", len(workloads), time.Since(began).Round(time.Second))
	return err
}

// create makes objects, batch by batch.
func (b *bench) create(ctx context.Context, batches ...[]client.Object) error {
	for _, batch := range batches {
		err := parallel(ctx, len(batch), func(i int) error { return b.k8s.Create(ctx, batch[i]) })
		if err != nil {
			return fmt.Errorf("load the shape: %w", err)
		}
	}
	return nil
}

func keysOf(objects []client.Object) []client.ObjectKey {
	keys := make([]client.ObjectKey, len(objects))
	for i, object := range objects {
		keys[i] = client.ObjectKeyFromObject(object)
	}
	return keys
}

// apps returns n workloads that have sources of their own, starting at an index.
func (b *bench) apps(from, n int) []client.ObjectKey {
	keys := make([]client.ObjectKey, n)
	for i := range keys {
		keys[i] = b.shape.app((from + i) % (b.shape.Namespaces * workloadsPerNamespace))
	}
	return keys
}

// sharers are the workloads that consume the shared ConfigMap.
func (b *bench) sharers() []client.ObjectKey {
	keys := make([]client.ObjectKey, b.shape.Sharers)
	for i := range keys {
		keys[i] = sharer(i)
	}
	return keys
}

// everyWorkload returns all workloads of the shape.
func (b *bench) everyWorkload() []client.ObjectKey { return keysOf(b.shape.workloads()) }

// stopKick ends the manager and waits until its process is gone.
func (b *bench) stopKick(ctx context.Context) error { return b.scaleKick(ctx, 0) }

// startKick starts the manager and returns when its process runs.
func (b *bench) startKick(ctx context.Context) error { return b.scaleKick(ctx, 1) }

func (b *bench) scaleKick(ctx context.Context, replicas int) error {
	kick := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: kickNamespace, Name: "kick"}}
	if err := b.patch(ctx, kick, `{"spec":{"replicas":%d}}`, replicas); err != nil {
		return err
	}
	return poll(ctx, 20*time.Millisecond, fmt.Sprintf("KICK to have %d processes", replicas), func() (bool, error) {
		running, err := b.bed.Pods(kickNamespace, kickSelector)
		return len(running) == replicas, err
	})
}

// ready waits until the manager is ready.
func (b *bench) ready(ctx context.Context) error { return b.replicasReady(ctx, 1) }

func (b *bench) replicasReady(ctx context.Context, replicas int32) error {
	kick := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: kickNamespace, Name: "kick"}}
	return poll(ctx, 50*time.Millisecond, "KICK to be ready", func() (bool, error) {
		err := b.k8s.Get(ctx, client.ObjectKeyFromObject(kick), kick)
		return kick.Status.ReadyReplicas == replicas, err
	})
}

// usage returns the usage of KICK's only process.
func (b *bench) usage() (Usage, error) {
	process, err := b.process()
	if err != nil {
		return Usage{}, err
	}
	return usageOf(process.PID)
}

// usages returns the usage of each of KICK's processes, by process ID.
func (b *bench) usages() (map[int]Usage, error) {
	running, err := b.bed.Pods(kickNamespace, kickSelector)
	if err != nil {
		return nil, fmt.Errorf("find the processes of KICK: %w", err)
	}
	usages := map[int]Usage{}
	for _, process := range running {
		if usages[process.PID], err = usageOf(process.PID); err != nil {
			return nil, err
		}
	}
	return usages, nil
}

// reportUsage adds the peak memory and the CPU time of KICK's process to the report.
func (b *bench) reportUsage(phase string) error {
	usage, err := b.usage()
	if err != nil {
		return err
	}
	b.report.add(phase, "peak RSS since the last start", mebibytes(usage.PeakRSS), "MiB").atMost(peakMebibytes)
	b.report.add(phase, "CPU since the last start", usage.CPU.Seconds(), "s")
	return nil
}

// process returns KICK's only process.
func (b *bench) process() (testbed.PodProcess, error) {
	running, err := b.bed.Pods(kickNamespace, kickSelector)
	if err != nil {
		return testbed.PodProcess{}, fmt.Errorf("find the process of KICK: %w", err)
	}
	if len(running) != 1 {
		return testbed.PodProcess{}, fmt.Errorf("KICK has %d processes, want 1", len(running))
	}
	return running[0], nil
}

// patch formats a merge patch and applies it to the object.
func (b *bench) patch(ctx context.Context, object client.Object, format string, values ...any) error {
	if err := b.k8s.Patch(ctx, object, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, values...))); err != nil {
		return fmt.Errorf("patch %T %s: %w", object, client.ObjectKeyFromObject(object), err)
	}
	return nil
}

// changeShared gives the shared ConfigMap a new value and returns the time of the API server's answer.
func (b *bench) changeShared(ctx context.Context) (time.Time, error) {
	err := b.patch(ctx, configMap(sharedNamespace, sharedName, 0), `{"data":{"value":"%d"}}`, b.revision.Add(1))
	return time.Now(), err
}

// change gives the Secrets a new value and returns the time of the API server's first answer.
func (b *bench) change(ctx context.Context, keys ...client.ObjectKey) (time.Time, error) {
	answered := make([]time.Time, len(keys))
	err := parallel(ctx, len(keys), func(i int) error {
		err := b.patch(ctx, secret(keys[i].Namespace, keys[i].Name, 0), `{"stringData":{"value":"%d"}}`, b.revision.Add(1))
		answered[i] = time.Now()
		return err
	})
	if err != nil {
		return time.Time{}, fmt.Errorf("change Secrets: %w", err)
	}
	return slices.MinFunc(answered, time.Time.Compare), nil
}

// percentile is the nearest-rank percentile of durations.
func percentile(values []time.Duration, percent float64) time.Duration {
	sorted := slices.Sorted(slices.Values(values))
	if len(sorted) == 0 {
		return 0
	}
	rank := int(math.Ceil(percent / 100 * float64(len(sorted))))
	return sorted[min(max(rank, 1), len(sorted))-1]
}
