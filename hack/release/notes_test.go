package main

import (
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/testing/skip"
)

func fork(t *testing.T) *release {
	t.Helper()
	r := &release{version: "v1.2.3", out: t.TempDir(), addresses: addresses{repository: "Acme/kick"}}
	if err := r.addresses.complete(); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestTheNotesOfAForkInstallItsOwnChartAndPlugin(t *testing.T) {
	r := fork(t)
	if err := r.writeNotes(t.Context()); err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(read(r.path(notesFile)), "$platform", "linux_arm64")
	for _, want := range []string{
		"oci://ghcr.io/acme/kick/charts/kick --version 1.2.3 ",
		"helm pull oci://ghcr.io/acme/kick/charts/kick --version 1.2.3\n",
		"kubectl apply -f https://github.com/acme/kick/raw/v1.2.3/docs/examples/shop.yaml",
		"https://github.com/acme/kick/releases/download/v1.2.3/" + r.pluginArchive(binary{pluginCommand, platform{"linux", "arm64"}}),
	} {
		if !strings.Contains(text, want) {
			t.Errorf("the notes lack %s:\n%s", want, text)
		}
	}
}

func TestThePackagedChartLinksToTheManualOfItsRelease(t *testing.T) {
	r := forked(t, "")
	readme := string(must(unpackFile(r.path(r.chartArchive)))["kick/README.md"].content)
	want := "](https://github.com/some-one/fork/blob/" + r.version + "/docs/installation.md)"
	if !strings.Contains(readme, want) || strings.Contains(readme, "](../") {
		t.Errorf("want %s, and no link into the checkout:\n%s", want, readme)
	}
}

// The linker ignores a variable that does not exist.
func TestThePluginOfAForkLinksToItsOwnManual(t *testing.T) {
	skip.IfShort(t)
	help := must(command(t.Context(), nil, "go", "-C", checkout, "run", "-ldflags", fork(t).linkerFlags(), "./cmd/kubectl-kick", "restart", "--help"))
	if !strings.Contains(help, "https://github.com/acme/kick/blob/main/docs/") {
		t.Errorf("the help is:\n%s", help)
	}
}
