package testbed

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// debianPackages hold the container runtime. apt checks them against the signed lists of the machine's release. Their versions are
// not pinned, because Debian withdraws a version when it publishes a fix.
var debianPackages = []string{
	"containerd", "runc", "containernetworking-plugins", "busybox-static", "iptables", "libip4tc2", "libip6tc2", "libxtables12",
}

// runtimeFiles are the files of these packages that a node needs. They all go into one folder.
var runtimeFiles = []string{
	"usr/bin/containerd", "usr/bin/containerd-shim-runc-v2", "usr/bin/ctr", "usr/sbin/runc",
	"usr/lib/cni/bridge", "usr/lib/cni/host-local", "usr/lib/cni/loopback",
	"usr/sbin/" + iptablesProgram, "usr/lib/*/lib*.so.*", "usr/lib/*/xtables", "bin/busybox",
}

// iptablesProgram is all commands of iptables in one. It needs fewer libraries than its successor for nftables.
const iptablesProgram = "xtables-legacy-multi"

// aptSettings keep the lists and caches of apt in a folder. The machine's hooks would write elsewhere.
const aptSettings = `Dir::State::Lists "%[1]s/lists";
Dir::Cache "%[1]s";
APT::Sandbox::User "root";
Acquire::Languages "none";
Acquire::Retries "1";
#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
`

// containerRuntime returns the folder of containerd and of everything that it needs.
func (s store) containerRuntime(ctx context.Context) (string, error) {
	system, err := os.ReadFile("/etc/os-release")
	if err != nil {
		return "", fmt.Errorf("find the machine's release: %w", err)
	}
	sum := sha256.Sum256(fmt.Append(system, platform, debianPackages, runtimeFiles))
	e := entry{s.cache, "runtime", fmt.Sprintf("%x", sum[:8])}
	return e.folder(), s.fill(ctx, e, "unpacking containerd, runc, CNI plugins, iptables and busybox", func(folder string) error {
		ctx, cancel := context.WithTimeout(ctx, installTimeout)
		defer cancel()
		scratch := filepath.Join(folder, "scratch")
		if err := downloadPackages(ctx, scratch); err != nil {
			return err
		}
		if err := unpackPackages(ctx, scratch); err != nil {
			return err
		}
		return errors.Join(takeRuntimeFiles(scratch, folder), os.RemoveAll(scratch))
	})
}

func downloadPackages(ctx context.Context, folder string) error {
	settings := filepath.Join(folder, "apt.conf")
	if err := errors.Join(
		os.MkdirAll(filepath.Join(folder, "lists", "partial"), 0o755),
		os.WriteFile(settings, fmt.Appendf(nil, aptSettings, folder), 0o644),
	); err != nil {
		return fmt.Errorf("configure apt: %w", err)
	}
	apt := func(arguments ...string) error {
		cmd := exec.CommandContext(ctx, "apt-get", append(arguments, "--config-file", settings)...)
		cmd.Dir = folder
		_, err := output(cmd)
		return err
	}
	// The update fails if any source of the machine does. That matters only if the download fails too.
	updated := apt("update")
	if err := apt(append([]string{"download"}, debianPackages...)...); err != nil {
		return errors.Join(updated, err)
	}
	return nil
}

// unpackPackages runs none of the packages' scripts, so no service starts.
func unpackPackages(ctx context.Context, folder string) error {
	archives, err := filepath.Glob(filepath.Join(folder, "*.deb"))
	for _, archive := range archives {
		if _, err := output(exec.CommandContext(ctx, "dpkg-deb", "--extract", archive, folder)); err != nil {
			return err
		}
	}
	return err
}

func takeRuntimeFiles(root, folder string) error {
	for _, pattern := range runtimeFiles {
		files, _ := filepath.Glob(filepath.Join(root, pattern))
		if len(files) == 0 {
			// Newer releases have moved /bin into /usr.
			files, _ = filepath.Glob(filepath.Join(root, "usr", pattern))
		}
		if len(files) == 0 {
			return fmt.Errorf("take the programs: no package has %s", pattern)
		}
		for _, file := range files {
			if err := os.Rename(file, filepath.Join(folder, filepath.Base(file))); err != nil {
				return fmt.Errorf("take the programs: %w", err)
			}
		}
	}
	for _, command := range []string{"iptables", "iptables-save", "iptables-restore", "ip6tables", "ip6tables-save", "ip6tables-restore"} {
		if err := os.Symlink(iptablesProgram, filepath.Join(folder, command)); err != nil {
			return fmt.Errorf("name command %s: %w", command, err)
		}
	}
	return nil
}
