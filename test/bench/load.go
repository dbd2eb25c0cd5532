package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/test/testbed"
)

// loaded returns the folder with etcd's data for the shape. It loads a cluster unless an earlier run has left one in clusters.
func (b *bench) loaded(ctx context.Context, clusters string, defaults bool) (data string, err error) {
	name, err := b.clusterName(defaults)
	if err != nil {
		return "", err
	}
	data = filepath.Join(clusters, name)
	if _, err := os.Stat(data); err == nil {
		b.out.begin("reusing the cluster in %s", data)
		return data, nil
	}
	if err := os.MkdirAll(clusters, 0o755); err != nil {
		return "", fmt.Errorf("make a folder: %w", err)
	}
	loader := &bench{options: b.options, shape: b.shape, out: b.out, binaries: b.binaries}
	defer func() { err = errors.Join(err, loader.stop(context.WithoutCancel(ctx))) }()
	if err := loader.loadOriginals(ctx, clusters, defaults); err != nil {
		return "", err
	}
	if err := loader.loadCopies(ctx); err != nil {
		return "", err
	}
	// The name appears only now, so that no run reuses a cluster that is half loaded.
	if err := os.Rename(loader.bed.EtcdDir(), data); err != nil {
		return "", fmt.Errorf("keep the cluster: %w", err)
	}
	return data, nil
}

// clusterName differs whenever the contents of a loaded cluster do. The manager is no part of them.
func (b *bench) clusterName(defaults bool) (string, error) {
	chart := os.DirFS(b.options.chart)
	files := map[string][]byte{}
	err := fs.WalkDir(chart, ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			files[path], err = fs.ReadFile(chart, path)
		}
		return err
	})
	if err != nil {
		return "", fmt.Errorf("read the chart: %w", err)
	}
	originals := b.shape.originals()
	contents, err := json.Marshal([]any{
		b.shape.Namespaces, b.shape.Sharers, originals.sourceObjects(), originals.workloads(), originals.policies(defaults),
		files, b.options.helm,
	})
	return fmt.Sprintf("%d-workloads-%s-%.6x", b.shape.Workloads(), b.binaries.Kubernetes, sha256.Sum256(contents)), err
}

// originals is the part of the shape that the rest is copied from.
func (s Shape) originals() Shape {
	return Shape{Namespaces: 1, Sharers: 1, ReleaseBytes: s.ReleaseBytes, Ordinary: s.Ordinary}
}

// policies returns the policy of each namespace, with the defaults or without delays.
func (s Shape) policies(defaults bool) (policies []client.Object) {
	for _, name := range s.namespaces() {
		everything := policy(name)
		if defaults {
			everything.Spec.Restart = v1alpha1.Restart{}
		}
		policies = append(policies, everything)
	}
	return policies
}

// loadOriginals boots a control plane and creates the originals through the API. The policies come first, because they need KICK's
// webhook. KICK is stopped for the rest.
func (b *bench) loadOriginals(ctx context.Context, parent string, defaults bool) (err error) {
	b.out.begin("installing KICK and loading the first namespace")
	ctx, stopWatches := context.WithCancel(ctx)
	defer stopWatches()
	if err := b.boot(ctx, parent, ""); err != nil {
		return err
	}
	if err := b.install(ctx, defaults); err != nil {
		return err
	}
	if b.watcher, err = watchCluster(ctx, b.config); err != nil {
		return err
	}
	originals := b.shape.originals()
	var namespaces []client.Object
	for _, name := range originals.namespaces() {
		namespaces = append(namespaces, &corev1.Namespace{Name: name})
	}
	if err := b.k8s.create(ctx, namespaces, originals.policies(defaults)); err != nil {
		return err
	}
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	// Timestamps have whole seconds, and the Pods have to be newer than their sources beyond doubt.
	if err := errors.Join(b.k8s.create(ctx, originals.sourceObjects()), sleep(ctx, 2*time.Second)); err != nil {
		return err
	}
	if err := b.k8s.create(ctx, originals.workloads()); err != nil {
		return err
	}
	if err := b.awaitRollouts(ctx, originals.everyWorkload()); err != nil || !b.shape.Ordinary {
		return err
	}
	return b.addOldReplicaSets(ctx, originals.everyWorkload())
}

// loadCopies writes the rest of the shape straight into etcd, and stops the control plane. The API server and the controllers would
// take many times as long.
func (b *bench) loadCopies(ctx context.Context) error {
	for _, component := range b.bed.Components() {
		if name := component.Name(); name != testbed.Etcd && name != testbed.APIServer {
			component.Kill()
		}
	}
	b.bed.Component(testbed.APIServer).Stop()
	defer b.bed.Component(testbed.Etcd).Stop()
	store := etcd(b.bed.EtcdURL())
	stored, err := store.all(ctx)
	if err != nil {
		return err
	}
	sets := []struct {
		count int
		name  func(int) string
	}{{b.shape.Namespaces, namespaceOf}, {b.shape.Sharers, func(i int) string { return sharedConsumer(i).Name }}}
	var done atomic.Int64
	b.out.begin("copying %d namespaces and %d consumers of one ConfigMap", b.shape.Namespaces-1, b.shape.Sharers-1)
	b.out.show(func() string { return fmt.Sprintf("%d copies made", done.Load()) })
	defer b.out.show(nil)
	for _, set := range sets {
		original := originalOf(slices.Clone(stored), set.name(0))
		err := parallel(ctx, set.count-1, func(i int) error {
			defer done.Add(1)
			return store.put(ctx, original.copy(i+1, set.name(i+1)))
		})
		if err != nil {
			return err
		}
	}
	return nil
}
