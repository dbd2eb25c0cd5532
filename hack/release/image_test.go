package main

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// indexOf opens the archive for registries.
func indexOf(t *testing.T, r *release) v1.ImageIndex {
	t.Helper()
	folder := t.TempDir()
	for name, file := range must(unpackFile(r.path(r.indexArchive()))) {
		write(t, filepath.Join(folder, name), string(file.content))
	}
	top := must(layout.ImageIndexFromPath(folder))
	if err := validate.Index(top); err != nil {
		t.Fatal(err)
	}
	tags := must(top.IndexManifest()).Manifests
	if len(tags) != 1 || tags[0].Annotations["org.opencontainers.image.ref.name"] != sampleVersion {
		t.Fatalf("the archive holds %+v, want the one tag %s", tags, sampleVersion)
	}
	return must(top.ImageIndex(tags[0].Digest))
}

func TestOneTagHoldsAnImageThatStartsForEachArchitecture(t *testing.T) {
	r := sample(t, "linux/amd64, linux/arm64 windows/amd64")
	index := indexOf(t, r)
	var platforms []string
	for _, listed := range must(index.IndexManifest()).Manifests {
		platforms = append(platforms, listed.Platform.String())
		b := binary{managerCommand, platform{listed.Platform.OS, listed.Platform.Architecture}}
		image := must(index.Image(listed.Digest))
		files := must(unpack(mutate.Extract(image)))
		program := files[must(image.ConfigFile()).Config.Entrypoint[0][1:]]
		if err := checkPacked(r, program, b); err != nil {
			t.Error(err)
		}
		if err := checkStart(t.Context(), r, b, program.content); err != nil {
			t.Error(err)
		}
		if !x509.NewCertPool().AppendCertsFromPEM(files["etc/ssl/certs/ca-certificates.crt"].content) {
			t.Errorf("the image for %s has no CAs", b.platform)
		}
	}
	if got := strings.Join(platforms, " "); got != "linux/amd64 linux/arm64" {
		t.Errorf("images for %s", got)
	}
	if manifest := string(must(os.ReadFile(r.path(krewManifest)))); !strings.Contains(manifest, "bin: kubectl-kick.exe") {
		t.Errorf("no program for Windows:\n%s", manifest)
	}
}

func TestTheChartAsksForTheImageByTheTagOfItsRelease(t *testing.T) {
	var chart struct{ Version, AppVersion string }
	if err := readYAML("../../charts/kick/Chart.yaml", &chart); err != nil || chart.AppVersion != "v"+chart.Version {
		t.Errorf("%+v: %v", chart, err)
	}
}

func TestAGitTagMustFitTheChart(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "Chart.yaml", "version: 1.2.3\nappVersion: v1.2.3\n")
	git := func(arguments ...string) string {
		return strings.TrimSpace(must(command(t.Context(), []string{"GIT_CONFIG_GLOBAL=" + os.DevNull}, "git", arguments...)))
	}
	git("init")
	object := git("hash-object", "-w", "Chart.yaml")
	git("tag", "v1.2.3", object)
	git("tag", "v1.3.0", object)
	for version, refused := range map[string]bool{"v1.2.3": false, "v1.3.0": true, "v1.3.0-4-gabcdef0": false} {
		r := release{version: version, chart: "."}
		if err := r.checkTag(t.Context()); (err != nil) != refused {
			t.Errorf("%s: %v", version, err)
		}
	}
}
