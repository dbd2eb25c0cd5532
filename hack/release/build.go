package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

func (r *release) path(file string) string { return filepath.Join(r.out, file) }

const buildTags = "grpcnotrace"

func (r *release) packageOf(b binary) string { return "./" + filepath.Join(r.commands, b.command) }

func (b binary) environment() []string {
	return []string{"CGO_ENABLED=0", "GOOS=" + b.os, "GOARCH=" + b.arch}
}

// buildBinaries compiles every command for its platforms. The same sources and the same Go make the same binaries.
func (r *release) buildBinaries(ctx context.Context) error {
	for i, b := range r.binaries {
		r.progress("  %s, %d of %d", b.file(), i+1, len(r.binaries))
		build := exec.CommandContext(ctx, "go", "build", "-v", "-tags", buildTags, "-trimpath", "-buildvcs=false",
			"-ldflags", r.linkerFlags(), "-o", r.path(b.file()), r.packageOf(b))
		build.Env = append(os.Environ(), b.environment()...)
		if err := r.compile(build); err != nil {
			return wrapError(b.file(), err)
		}
	}
	return nil
}

// linkerFlags set the version, and the repository to which the plugin's messages link.
func (r *release) linkerFlags() string {
	return "-s -w -X main.version=" + r.version + " -X github.com/kick-dev/kick/internal/kubectl/text.home=" + r.addresses.home()
}

// packagesPerLine gives a line about every half minute on a small machine.
const packagesPerLine = 50

// compile runs `go build -v` and counts the packages that it names. It passes all other lines on.
func (r *release) compile(build *exec.Cmd) error {
	output, err := build.StderrPipe()
	if err != nil {
		return err
	}
	if err := build.Start(); err != nil {
		return err
	}
	lines := bufio.NewScanner(output)
	for packages := 0; lines.Scan(); {
		if strings.ContainsAny(lines.Text(), " \t") {
			r.progress("  %s", lines.Text())
			continue
		}
		packages++
		if packages%packagesPerLine == 0 {
			r.progress("  %d packages compiled", packages)
		}
	}
	return errors.Join(lines.Err(), build.Wait())
}

// writeSBOMs writes the bills of materials from the build information in each binary.
func (r *release) writeSBOMs(ctx context.Context) error {
	for _, b := range r.binaries {
		_, err := command(ctx, nil, r.cyclonedx, "bin", "-json", "-noserial", "-notimestamp", "-version", r.version,
			"-output", r.path(b.sbom()), r.path(b.file()))
		if err != nil {
			return fmt.Errorf("describe %s: %w", b.file(), err)
		}
	}
	return nil
}

func (r *release) packageChart(ctx context.Context) error {
	_, err := r.helmCommand(ctx, "package", r.chart, "--version", chartVersion(r.version), "--app-version", r.version,
		"--destination", r.out)
	if err != nil {
		return err
	}
	return r.repackChart()
}

// The manifest is rendered for this release.
const (
	releaseName      = "kick"
	releaseNamespace = "kick-system"
)

// anyPlatform holds the values with which the manifest is safe on GKE, and accepted on OpenShift, which assigns the IDs of a Pod.
const anyPlatform = `userRoles.clusterPolicyReaders=[],podSecurityContext.runAsUser=null,podSecurityContext.runAsGroup=null,` +
	`podSecurityContext.fsGroup=null`

// manifestHead holds the Namespace, which Helm does not render.
const manifestHead = `# KICK %s, rendered from its chart without a user ID and without userRoles.clusterPolicyReaders. Needs cert-manager.
apiVersion: v1
kind: Namespace
metadata:
  name: %s
`

func (r *release) renderManifest(ctx context.Context) error {
	rendered, err := r.helmCommand(ctx, "template", releaseName, r.path(r.chartArchive), "--namespace", releaseNamespace,
		"--api-versions", "cert-manager.io/v1", "--set-json", anyPlatform)
	if err != nil {
		return err
	}
	text := fmt.Sprintf(manifestHead, r.version, releaseNamespace) + rendered
	return os.WriteFile(r.path(r.manifest), []byte(text), readable)
}

// alertsFile holds the alert rules for a Prometheus without the operator.
const alertsFile = "alerts.yaml"

// extractAlerts takes the rules from the packaged chart, where they link to the runbooks of this release.
func (r *release) extractAlerts(context.Context) error {
	files, err := unpackFile(r.path(r.chartArchive))
	if err != nil {
		return err
	}
	rules, found := files[releaseName+"/files/"+alertsFile]
	if !found {
		return fmt.Errorf("%s lacks files/%s: run make chart", r.chartArchive, alertsFile)
	}
	return os.WriteFile(r.path(alertsFile), rules.content, readable)
}

// helmCommand runs Helm without the user's settings.
func (r *release) helmCommand(ctx context.Context, arguments ...string) (string, error) {
	home, err := os.MkdirTemp("", "kick-release-")
	if err != nil {
		return "", err
	}
	defer func() { _ = os.RemoveAll(home) }()
	environment := []string{"HELM_CONFIG_HOME=" + home, "HELM_CACHE_HOME=" + home, "HELM_DATA_HOME=" + home, "KUBECONFIG=" + os.DevNull}
	return command(ctx, environment, r.helm, arguments...)
}

// binariesFor lists the release's binaries of one command.
func (r *release) binariesFor(command string) []binary {
	return slices.DeleteFunc(slices.Clone(r.binaries), func(b binary) bool { return b.command != command })
}

// checksummedFiles are the files that have a checksum.
func (r *release) checksummedFiles() []string {
	files := []string{r.chartArchive, r.manifest, alertsFile, krewManifest, notesFile}
	for _, b := range r.binaries {
		files = append(files, b.file(), b.sbom())
	}
	for _, b := range r.binariesFor(pluginCommand) {
		files = append(files, r.pluginArchive(b))
	}
	for _, b := range r.binariesFor(managerCommand) {
		files = append(files, r.imageArchive(b), r.indexArchive())
	}
	slices.Sort(files)
	return slices.Compact(files)
}

// writeChecksums writes the file for `sha256sum --check`.
func (r *release) writeChecksums(context.Context) error {
	var list strings.Builder
	for _, file := range r.checksummedFiles() {
		sum, err := sha256Of(r.path(file))
		if err != nil {
			return err
		}
		fmt.Fprintf(&list, "%s  %s\n", sum, file)
	}
	return os.WriteFile(r.path(r.checksum), []byte(list.String()), readable)
}

func sha256Of(path string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("sum: %w", err)
	}
	sum := sha256.Sum256(content)
	return hex.EncodeToString(sum[:]), nil
}

// command runs a program and returns its standard output.
func command(ctx context.Context, environment []string, name string, arguments ...string) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, name, arguments...)
	cmd.Env = append(os.Environ(), environment...)
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s %s: %w\n%s", filepath.Base(name), strings.Join(arguments, " "), err, stderr.String())
	}
	return stdout.String(), nil
}
