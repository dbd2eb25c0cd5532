package main

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"slices"
	"strings"
	"text/template"
)

// krewManifest has the name of the plugin, as krew's index demands.
const krewManifest = "kick.yaml"

//go:embed kick.krew.yaml
var krewTemplate string

// completionScript is a script, because krew unpacks no links.
var completionScript = entry{"kubectl_complete-kick", executable, []byte("#!/bin/sh\nexec kubectl-kick __complete \"$@\"\n")}

// krewPlatform tells krew which archive to install on a platform.
type krewPlatform struct {
	Selector         struct{ MatchLabels map[string]string }
	URI, SHA256, Bin string
}

func (r *release) pluginArchive(b binary) string {
	return fmt.Sprintf("%s_%s_%s_%s.tar.gz", b.command, r.version, b.os, b.arch)
}

// krewVersion is semantic and begins with a v. krew takes no other.
func (r *release) krewVersion() string { return "v" + chartVersion(r.version) }

// packPlugins writes an archive for each platform.
func (r *release) packPlugins(ctx context.Context) error {
	for _, b := range r.binariesFor(pluginCommand) {
		program, err := os.ReadFile(r.path(b.file()))
		if err != nil {
			return err
		}
		entries, err := r.legalEntries(ctx, b, "")
		if err != nil {
			return err
		}
		entries = append(entries, entry{b.command + b.extension(), executable, program})
		if b.os != "windows" {
			entries = append(entries, completionScript)
		}
		if err := packFile(r.path(r.pluginArchive(b)), entries...); err != nil {
			return err
		}
	}
	return nil
}

func (r *release) writeKrewManifest(context.Context) error {
	var archives []map[string]string
	for _, b := range r.binariesFor(pluginCommand) {
		sum, err := sha256Of(r.path(r.pluginArchive(b)))
		if err != nil {
			return err
		}
		archives = append(archives, map[string]string{
			"os": b.os, "arch": b.arch, "file": r.pluginArchive(b), "sum": sum, "bin": b.command + b.extension(),
		})
	}
	var manifest bytes.Buffer
	values := map[string]any{"version": r.krewVersion(), "tag": r.version, "home": r.addresses.home(), "archives": archives}
	if err := template.Must(template.New(krewManifest).Parse(krewTemplate)).Execute(&manifest, values); err != nil {
		return err
	}
	return os.WriteFile(r.path(krewManifest), manifest.Bytes(), readable)
}

// checkKrew follows the manifest as krew would on the platform of a binary.
func checkKrew(r *release, b binary) error {
	var manifest struct {
		Spec struct {
			Version   string
			Platforms []krewPlatform
		}
	}
	if err := readYAML(r.path(krewManifest), &manifest); err != nil {
		return err
	}
	if manifest.Spec.Version != r.krewVersion() {
		return fmt.Errorf("the version is %q, want %q", manifest.Spec.Version, r.krewVersion())
	}
	i := slices.IndexFunc(manifest.Spec.Platforms, func(p krewPlatform) bool {
		return p.Selector.MatchLabels["os"] == b.os && p.Selector.MatchLabels["arch"] == b.arch
	})
	if i < 0 {
		return fmt.Errorf("no archive is listed for %s", b.platform)
	}
	listed := manifest.Spec.Platforms[i]
	_, file, _ := strings.Cut(listed.URI, "/download/"+r.version+"/")
	sum, err := sha256Of(r.path(file))
	if err != nil {
		return fmt.Errorf("%s is not a file of this release: %w", listed.URI, err)
	}
	if sum != listed.SHA256 {
		return fmt.Errorf("%s has the checksum %s, not %s", file, sum, listed.SHA256)
	}
	entries, err := unpackFile(r.path(file))
	if err != nil {
		return err
	}
	return checkPacked(r, entries[listed.Bin], b)
}
