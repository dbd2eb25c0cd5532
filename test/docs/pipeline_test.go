package docs

import (
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kick-dev/kick/test/internal/manual"
)

// test/node runs both pipelines.
func TestTheLeakGuideAddsOnlyARestartToTheRotationPipeline(t *testing.T) {
	const restart = `  kubectl kick restart secret/db --namespaces shop,billing --override --reason "leaked password" --wait &&`
	rotation := pipelineOf(t, "docs/rotation.md")
	wait := slices.IndexFunc(rotation, func(line string) bool { return strings.Contains(line, "kubectl kick wait") })
	if wait < 0 {
		t.Fatalf("the pipeline of docs/rotation.md does not wait: %q", rotation)
	}
	if diff := cmp.Diff(slices.Insert(rotation, wait, restart), pipelineOf(t, "docs/leak.md")); diff != "" {
		t.Errorf("the pipeline of docs/leak.md differs (-want +got):\n%s", diff)
	}
}

func pipelineOf(t *testing.T, page string) []string {
	t.Helper()
	text, err := fs.ReadFile(repository, page)
	if err != nil {
		t.Fatal(err)
	}
	pipeline, err := manual.Script(string(text), "revoke-old-password.sh")
	if err != nil {
		t.Fatalf("%s: %v", page, err)
	}
	return strings.Split(pipeline, "\n")
}
