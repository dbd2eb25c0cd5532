package testbed

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// BuildOptions say which binaries are wanted, and where they are kept.
type BuildOptions struct {
	// Kubernetes is the version of the control plane, such as 1.30 or 1.30.3. The default is the variable KUBERNETES, or else
	// the version that is ready soonest.
	Kubernetes string
	// Root is the root of KICK's repository; by default it is found by walking
	// up from the working folder.
	Root string
	// Cache is the folder of the binaries, by default kick/testbed in the user's
	// cache, where other clones of the repository find them, too.
	Cache string
	// Out receives progress; nil discards it.
	Out io.Writer
}

// Build provides the binaries of all components. It rebuilds a component whose sources, modules or toolchain changed.
// Otherwise it takes under a second. Concurrent calls are safe, even from different processes.
func Build(ctx context.Context, options BuildOptions) (Binaries, error) {
	b, err := newBuilder(ctx, options)
	if err != nil {
		return Binaries{}, err
	}
	kubernetes, err := b.kubernetes(ctx, options.Kubernetes)
	if err != nil {
		return Binaries{}, err
	}
	companions, err := b.ensure(ctx, companionsModule)
	if err != nil {
		return Binaries{}, fmt.Errorf("build etcd, Helm, KWOK and cert-manager: %w", err)
	}
	return kubernetes.binariesWith(companions), nil
}

// builder decides where each binary comes from, and compiles the ones that have to be compiled.
type builder struct {
	store
	components string
	toolchain  string
}

func newBuilder(ctx context.Context, options BuildOptions) (*builder, error) {
	root := options.Root
	if root == "" {
		var err error
		if root, err = repositoryRoot(); err != nil {
			return nil, err
		}
	}
	b := &builder{
		components: filepath.Join(root, "test", "testbed", "components"),
		reporter:   reporter{options.Out}, cache: options.Cache,
	}
	if b.out == nil {
		b.out = io.Discard
	}
	var err error
	if b.cache, err = cacheFolder(b.cache); err != nil {
		return nil, fmt.Errorf("find the cache: %w", err)
	}
	if b.toolchain, err = toolchain(ctx, b.components); err != nil {
		return nil, err
	}
	return b, nil
}

// ensure returns the folder of a module's binaries, and builds them if they are not there yet.
func (b *builder) ensure(ctx context.Context, p componentModule) (string, error) {
	entry, err := b.entryOf(p)
	if err != nil {
		return "", err
	}
	return entry.folder(), b.fill(ctx, entry, "building", func(folder string) error {
		return b.build(ctx, p, folder)
	})
}

// entryOf is the cache entry for the current content of a module.
func (b *builder) entryOf(p componentModule) (entry, error) {
	hash, err := contentHash(b.source(p), b.toolchain)
	return entry{b.cache, p.name, hash}, err
}

func (b *builder) source(p componentModule) string { return filepath.Join(b.components, p.name) }

// build builds a module into a folder.
func (b *builder) build(ctx context.Context, p componentModule, folder string) error {
	if err := compile(ctx, b.source(p), p.targets, folder); err != nil {
		return err
	}
	for _, alias := range p.aliases {
		if err := os.Symlink(p.name, filepath.Join(folder, alias)); err != nil {
			return fmt.Errorf("name command %s: %w", alias, err)
		}
	}
	for name, from := range p.manifests {
		if err := copyModuleFolder(ctx, b.source(p), from, filepath.Join(folder, name)); err != nil {
			return err
		}
	}
	return nil
}
