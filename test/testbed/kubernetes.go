package testbed

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// VersionVariable says which version of Kubernetes is wanted.
	VersionVariable = "KUBERNETES"
	// folderVariable names a folder with binaries of Kubernetes.
	folderVariable = "KUBERNETES_BIN"
)

// controlPlane is a folder with the binaries of Kubernetes.
type controlPlane struct{ folder, version string }

// kubernetes takes the binaries from where they are ready soonest: a folder that the
// user names, the cache, a package manager, or a build that takes many minutes. It
// reports why it goes on to the next.
func (b *builder) kubernetes(ctx context.Context, wanted string) (controlPlane, error) {
	if wanted == "" {
		wanted = os.Getenv(VersionVariable)
	}
	named, err := namedBinaries(ctx, os.Getenv(folderVariable), wanted)
	if err == nil {
		b.reportKubernetes("%s from %s", named.version, named.folder)
		return named, nil
	}
	b.reportKubernetes("not from a folder of yours: %v", err)

	all, err := b.releases()
	if err != nil {
		return controlPlane{}, err
	}
	releases, err := choose(all, wanted)
	if err != nil {
		return controlPlane{}, err
	}
	// Packaged versions come first, so that the default stays the same after one run has compiled the newest.
	packaged := slices.DeleteFunc(slices.Clone(releases), release.compiled)
	for _, r := range slices.Concat(packaged, releases) {
		if r.entry.use() {
			b.reportKubernetes("%s from the cache", r.version)
			return r.controlPlane(), nil
		}
	}
	b.reportKubernetes("not from the cache: it has no %s", versionsOf(releases))
	return b.obtain(ctx, releases)
}

// obtain fills the cache with the newest installable release, or else builds Kubernetes from source.
func (b *builder) obtain(ctx context.Context, releases []release) (controlPlane, error) {
	err := fmt.Errorf("it has no %s for %s", versionsOf(releases), platform)
	if i := slices.IndexFunc(releases, release.packaged); i >= 0 {
		if err = b.install(ctx, releases[i]); err == nil {
			return releases[i].controlPlane(), nil
		}
		if ctx.Err() != nil {
			return controlPlane{}, err
		}
	}
	b.reportKubernetes("not from conda-forge: %v", err)

	i := slices.IndexFunc(releases, release.compiled)
	if i < 0 {
		return controlPlane{}, fmt.Errorf("install Kubernetes %s, or name a folder with its binaries in %s: %w",
			versionsOf(releases), folderVariable, err)
	}
	if _, err := b.ensure(ctx, kubernetesModule); err != nil {
		return controlPlane{}, fmt.Errorf("build Kubernetes %s: %w", releases[i].version, err)
	}
	return releases[i].controlPlane(), nil
}

func (b *builder) reportKubernetes(format string, arguments ...any) {
	b.report(kubernetesModule.name, format, arguments...)
}

// namedBinaries takes the binaries from the user's folder.
func namedBinaries(ctx context.Context, folder, wanted string) (controlPlane, error) {
	if folder == "" {
		return controlPlane{}, fmt.Errorf("%s is not set", folderVariable)
	}
	folder, err := filepath.Abs(folder)
	if err != nil {
		return controlPlane{}, fmt.Errorf("find %s: %w", folderVariable, err)
	}
	version, err := versionIn(ctx, folder)
	if err != nil {
		return controlPlane{}, err
	}
	if !isWanted(version, wanted) {
		return controlPlane{}, fmt.Errorf("%s holds %s, not %s", folder, version, wanted)
	}
	return controlPlane{folder, version}, nil
}

// versionIn is the version of the binaries in a folder, which has to hold all and
// to suit this machine.
func versionIn(ctx context.Context, folder string) (string, error) {
	for _, command := range kubernetesCommands {
		if _, err := exec.LookPath(filepath.Join(folder, command)); err != nil {
			return "", fmt.Errorf("%s has no program %s", folder, command)
		}
	}
	version, err := output(exec.CommandContext(ctx, filepath.Join(folder, "kube-apiserver"), "--version"))
	return strings.TrimPrefix(version, "Kubernetes v"), err
}
