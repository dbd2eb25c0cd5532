package docs

import (
	"os"
	"slices"
	"testing"

	"github.com/kick-dev/kick/test/internal/manual"
)

// The demo applies the file, and test/integration compares Helm's notes with it.
func TestTheFirstPolicyIsTheSameEverywhere(t *testing.T) {
	want, err := os.ReadFile("../../docs/examples/policy.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range []string{"README.md", "docs/quickstart.md"} {
		text, err := os.ReadFile("../../" + page)
		if err != nil {
			t.Fatal(err)
		}
		steps := manual.Steps(string(text))
		first := slices.IndexFunc(steps, func(step manual.Step) bool { return step.Manifest != "" })
		if first < 0 || steps[first].Manifest != string(want) {
			t.Errorf("the first manifest of %s is not docs/examples/policy.yaml", page)
		}
	}
}
