package main

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"debug/elf"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// wrapError puts a subject before an error, if there is one.
func wrapError(subject string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", subject, err)
}

// checkFiles finds missing and surplus files.
func checkFiles(r *release) error {
	entries, err := os.ReadDir(r.out)
	if err != nil {
		return err
	}
	var found []string
	for _, entry := range entries {
		found = append(found, entry.Name())
	}
	want := append(r.checksummedFiles(), r.checksum)
	slices.Sort(want)
	if !slices.Equal(found, want) {
		return fmt.Errorf("%s contains %v, want %v", r.out, found, want)
	}
	return nil
}

// checkSums verifies the checksums, and requires one for every file.
func checkSums(r *release) error {
	list, err := os.ReadFile(r.path(r.checksum))
	if err != nil {
		return err
	}
	var errs []error
	var listedFiles []string
	for line := range strings.Lines(string(list)) {
		want, file, found := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		if !found {
			return fmt.Errorf("%s: line %q is not a checksum", r.checksum, line)
		}
		listedFiles = append(listedFiles, file)
		if got, err := sha256Of(r.path(file)); err != nil || got != want {
			errs = append(errs, err, fmt.Errorf("%s: the checksum of %s is %s, not %s", r.checksum, file, got, want))
		}
	}
	slices.Sort(listedFiles)
	if want := r.checksummedFiles(); !slices.Equal(listedFiles, want) {
		errs = append(errs, fmt.Errorf("%s lists %v, want %v", r.checksum, listedFiles, want))
	}
	return errors.Join(errs...)
}

// checkBinary demands a static binary for its platform, of the right version.
func checkBinary(ctx context.Context, r *release, b binary) error {
	path := r.path(b.file())
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return err
	}
	settings := map[string]string{}
	for _, setting := range info.Settings {
		settings[setting.Key] = setting.Value
	}
	for key, want := range map[string]string{"GOOS": b.os, "GOARCH": b.arch, "CGO_ENABLED": "0"} {
		if settings[key] != want {
			return fmt.Errorf("%s was built with %s=%s, want %s", b.file(), key, settings[key], want)
		}
	}
	if !strings.HasSuffix(info.Path, "/"+b.command) {
		return fmt.Errorf("%s is the command %s", b.file(), info.Path)
	}
	if err := checkStatic(b, path); err != nil {
		return err
	}
	return checkVersion(ctx, r, b, path)
}

// checkVersion requires the version string in a binary; only the linker can have put it there.
func checkVersion(ctx context.Context, r *release, b binary, path string) error {
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if !bytes.Contains(content, []byte(r.version)) {
		return fmt.Errorf("%s does not contain the version %s", b.file(), r.version)
	}
	return checkStart(ctx, r, b, content)
}

// checkStart starts a program, if it is for this machine, and requires it to print the version.
func checkStart(ctx context.Context, r *release, b binary, program []byte) error {
	if b.os != runtime.GOOS || b.arch != runtime.GOARCH {
		return nil
	}
	folder, err := os.MkdirTemp("", "kick-start-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(folder) }()
	path := filepath.Join(folder, b.file())
	if err := os.WriteFile(path, program, executable); err != nil {
		return err
	}
	output, err := command(ctx, nil, path, "--version")
	if err != nil {
		return err
	}
	if !slices.Contains(strings.Fields(output), r.version) {
		return fmt.Errorf("%s --version says %q, want %s", b.file(), strings.TrimSpace(output), r.version)
	}
	return nil
}

// checkStatic refuses a binary for Linux that needs a loader or a library: the image holds nothing else. Elsewhere the
// system's own libraries are part of it.
func checkStatic(b binary, path string) error {
	if b.os != "linux" {
		return nil
	}
	file, err := elf.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	for _, program := range file.Progs {
		if program.Type == elf.PT_INTERP || program.Type == elf.PT_DYNAMIC {
			return fmt.Errorf("%s is not static: it has a program header %s", b.file(), program.Type)
		}
	}
	return nil
}

// checkSBOM compares a bill of materials with the modules that the binary was linked from.
func checkSBOM(r *release, b binary) error {
	var sbom struct {
		BOMFormat, SpecVersion string
		Metadata               struct {
			Component struct{ Name, Version string }
		}
		Components []struct{ Name, Version, PURL string }
	}
	text, err := os.ReadFile(r.path(b.sbom()))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &sbom); err != nil {
		return fmt.Errorf("%s: %w", b.sbom(), err)
	}
	if sbom.BOMFormat != "CycloneDX" || sbom.SpecVersion == "" {
		return fmt.Errorf("%s is not a CycloneDX bill of materials", b.sbom())
	}
	if got := sbom.Metadata.Component.Version; got != r.version {
		return fmt.Errorf("%s describes version %q, want %q", b.sbom(), got, r.version)
	}
	info, err := buildinfo.ReadFile(r.path(b.file()))
	if err != nil {
		return err
	}
	sbomVersions := map[string]string{}
	for _, component := range sbom.Components {
		sbomVersions[component.Name] = component.Version
	}
	for _, module := range info.Deps {
		if module.Replace != nil {
			module = module.Replace
		}
		if sbomVersions[module.Path] != module.Version {
			return fmt.Errorf("%s lists version %q of module %s, but the binary has version %s",
				b.sbom(), sbomVersions[module.Path], module.Path, module.Version)
		}
	}
	return nil
}

// checkChart reads the version that the packaged chart gives itself and its image.
func checkChart(r *release) error {
	files, err := unpackFile(r.path(r.chartArchive))
	if err != nil {
		return err
	}
	var chart struct{ Version, AppVersion string }
	if err := yaml.Unmarshal(files[releaseName+"/Chart.yaml"].content, &chart); err != nil {
		return fmt.Errorf("%s: %w", r.chartArchive, err)
	}
	if chart.Version != chartVersion(r.version) || chart.AppVersion != r.version {
		return fmt.Errorf("%s has version %q and appVersion %q, want %q and %q",
			r.chartArchive, chart.Version, chart.AppVersion, chartVersion(r.version), r.version)
	}
	return nil
}

// checkManifest requires the namespace first, the chart's CRDs, and a Deployment of this version.
func checkManifest(r *release) error {
	text, err := os.ReadFile(r.path(r.manifest))
	if err != nil {
		return err
	}
	kinds := map[string]int{}
	image := ""
	for i, document := range strings.Split("\n"+string(text), "\n---") {
		var object struct {
			Kind string
			Spec struct {
				Template struct {
					Spec struct{ Containers []struct{ Image string } }
				}
			}
		}
		if err := yaml.Unmarshal([]byte(document), &object); err != nil {
			return fmt.Errorf("%s: document %d: %w", r.manifest, i, err)
		}
		if i == 0 && object.Kind != "Namespace" {
			return fmt.Errorf("%s begins with a %s, want the namespace", r.manifest, object.Kind)
		}
		kinds[object.Kind]++
		for _, container := range object.Spec.Template.Spec.Containers {
			image = container.Image
		}
	}
	crds, err := filepath.Glob(filepath.Join(r.chart, "templates", "generated", "crd.*.yaml"))
	if err != nil {
		return err
	}
	if got := kinds["CustomResourceDefinition"]; got == 0 || got != len(crds) {
		return fmt.Errorf("%s has %d CRDs, the chart %d", r.manifest, got, len(crds))
	}
	if image != r.image.String() {
		return fmt.Errorf("%s runs image %q, want %s", r.manifest, image, r.image)
	}
	return nil
}

// checkPacked requires an entry to be a binary of the release, ready to run.
func checkPacked(r *release, packed entry, b binary) error {
	want, err := os.ReadFile(r.path(b.file()))
	if err != nil {
		return err
	}
	if packed.mode != executable || !bytes.Equal(packed.content, want) {
		return fmt.Errorf("the entrypoint is not an executable copy of %s", b.file())
	}
	return nil
}
