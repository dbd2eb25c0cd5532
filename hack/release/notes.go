package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
)

// notesFile begins the text of the GitHub release.
const notesFile = "release-notes.md"

// notes takes the chart, its version, the home and the tag.
const notes = `## Install the chart

KICK needs Kubernetes 1.30 or newer. You can [verify the signatures](%[3]s/blob/%[4]s/docs/releases.md#verify-a-release) first.

    helm install kick oci://%[1]s --version %[2]s --namespace kick-system --create-namespace --wait

If KICK is installed already, download the chart, and follow the [upgrade steps](%[3]s/blob/%[4]s/docs/operations.md#upgrading):

    helm pull oci://%[1]s --version %[2]s

## Install the plugin

On Linux or macOS:

    platform=$(uname -s | tr A-Z a-z)_$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
    mkdir -p ~/.local/bin
    curl -fsSL "%[3]s/releases/download/%[4]s/kubectl-kick_%[4]s_$platform.tar.gz" | tar -xz -C ~/.local/bin kubectl-kick
    export PATH="$HOME/.local/bin:$PATH"
    kubectl kick doctor

On Windows, unpack the archive for your platform into a folder on your PATH.

## Try it

Create the example workloads, and continue with [a first policy](%[3]s/blob/%[4]s/docs/quickstart.md#3-a-policy):

    kubectl apply -f %[3]s/raw/%[4]s/docs/examples/shop.yaml
    kubectl rollout status deployment -n shop
`

func (r *release) writeNotes(context.Context) error {
	chart := cmp.Or(r.addresses.charts, r.imageInSources+"/charts") + "/" + releaseName
	return os.WriteFile(r.path(notesFile), fmt.Appendf(nil, notes, chart, chartVersion(r.version), r.addresses.home(), r.version), readable)
}
