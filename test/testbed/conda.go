package testbed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"
)

// packageManagers install packages of conda-forge, with the same arguments.
var packageManagers = []string{"micromamba", "mamba", "conda"}

// installTimeout ends an installation that takes longer than a build would.
const installTimeout = 10 * time.Minute

// install fills the cache with a release of conda-forge.
func (s store) install(ctx context.Context, r release) error {
	manager, err := findPackageManager()
	if err != nil {
		return err
	}
	activity := fmt.Sprintf("installing %s from conda-forge with %s", r.version, filepath.Base(manager))
	return s.fill(ctx, r.entry, activity, func(folder string) error { return r.install(ctx, manager, folder) })
}

func findPackageManager() (string, error) {
	for _, name := range packageManagers {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", errors.New("neither micromamba nor mamba nor conda is installed")
}

// install puts the binaries of a release's control plane into a folder.
func (r release) install(ctx context.Context, manager, folder string) error {
	sums := map[string]sha256Sum{serverPackage: r.server, clientPackage: r.client}
	if err := r.installPackages(ctx, manager, folder, sums, kubernetesCommands); err != nil {
		return err
	}
	_, err := versionIn(ctx, folder)
	return err
}

// installPackages puts some commands of the packages with these checksums into a folder, and nothing else.
func (r release) installPackages(ctx context.Context, manager, folder string, sums map[string]sha256Sum, commands []string) error {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	environment := filepath.Join(folder, "environment")
	// These binaries load none of the libraries that the packages depend on.
	arguments := []string{"create", "--yes", "--no-deps", "--prefix", environment, "--override-channels", "--channel", "conda-forge"}
	names := slices.Sorted(maps.Keys(sums))
	for _, name := range names {
		arguments = append(arguments, r.specification(name))
	}
	_, err := output(exec.CommandContext(ctx, manager, arguments...))
	if err != nil {
		return err
	}
	for _, name := range names {
		err = errors.Join(err, r.verify(environment, name, sums[name]))
	}
	if err != nil {
		return err
	}
	for _, command := range commands {
		if err := os.Rename(filepath.Join(environment, "bin", command), filepath.Join(folder, command)); err != nil {
			return fmt.Errorf("take the binaries: %w", err)
		}
	}
	if err := os.RemoveAll(environment); err != nil {
		return fmt.Errorf("clean up: %w", err)
	}
	return nil
}

// Names of packages of conda-forge.
const (
	serverPackage = "kubernetes-server"
	clientPackage = "kubernetes-client"
	nodePackage   = "kubernetes-node"
)

func (r release) specification(name string) string { return name + "=" + r.version + "=" + r.build }

// verify compares the pinned checksum with the checksum that the package manager verified.
func (r release) verify(environment, name string, want sha256Sum) error {
	record := filepath.Join(environment, "conda-meta", fmt.Sprintf("%s-%s-%s.json", name, r.version, r.build))
	content, err := os.ReadFile(record)
	if err != nil {
		return fmt.Errorf("verify %s: %w", name, err)
	}
	var installed struct {
		SHA256 sha256Sum `json:"sha256"`
	}
	if err := json.Unmarshal(content, &installed); err != nil {
		return fmt.Errorf("verify %s: %w", name, err)
	}
	if installed.SHA256 != want {
		return fmt.Errorf("verify %s: its checksum is %s, not %s", name, installed.SHA256, want)
	}
	return nil
}
