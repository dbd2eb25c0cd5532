package manual

import (
	"os"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

func TestSteps(t *testing.T) {
	page := "Save:\n\n```yaml\napiVersion: v1\nspec:\n    deep: 1\n```\n\n```yaml\nspec: {}\n```\n\n" +
		"    one\n    two\n\n1. Then:\n\n       $ three\n       printed\n         indented\n"
	want := []Step{
		{Manifest: "apiVersion: v1\nspec:\n    deep: 1\n"},
		{Commands: "one\ntwo"},
		{Commands: "three", Output: []string{"printed", "  indented"}},
	}
	if diff := cmp.Diff(want, Steps(page)); diff != "" {
		t.Error(diff)
	}
}

func TestMissingLine(t *testing.T) {
	const output = "NAME   PHASE   AGE\napi-7d9f8b6c5-x2x4z    Succeeded    1m5s\nweb   Failed   3s\n"
	for name, c := range map[string]struct {
		sample []string
		want   string
	}{
		"other widths, ages and Pods": {sample: []string{"NAME PHASE AGE", "api-5c6b8f9d7-bbbbb Succeeded 36s"}},
		"left out":                    {sample: []string{"…", "web … 9s"}},
		"another word":                {sample: []string{"web Succeeded …"}, want: "web Succeeded …"},
		"a part of a line":            {sample: []string{"web Failed"}, want: "web Failed"},
		"another order":               {sample: []string{"web …", "NAME …"}, want: "NAME …"},
	} {
		if got, _ := missingLine(c.sample, output); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestGuides(t *testing.T) {
	checkout := fstest.MapFS{
		"README.md": {Data: []byte("[a](docs/a.md)\n## Documentation\n[c](docs/c.md) [b](docs/b.md) [a](docs/a.md)\n")},
		"docs/a.md": {Data: []byte("The examples continue the\n[quickstart](quickstart.md).")},
		"docs/b.md": {Data: []byte("Restarts continue. See the [quickstart](quickstart.md).")},
		"docs/c.md": {Data: []byte("This page continues [the first steps](quickstart.md#4-a-change).")},
	}
	if got, err := Guides(checkout); err != nil || !slices.Equal(got, []string{"docs/c.md", "docs/a.md"}) {
		t.Errorf("got %v, %v; want c.md and then a.md", got, err)
	}
	checkout["docs/unlisted.md"] = checkout["docs/a.md"]
	if _, err := Guides(checkout); err == nil {
		t.Error("got no error for a guide that the README does not list")
	}
}

// A new wording of its first sentences must not take a guide out of test/node.
func TestTheGuidesOfTheManualAreFound(t *testing.T) {
	guides, err := Guides(os.DirFS("../../.."))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"selecting", "windows", "canaries", "rotation", "manual-restarts"} {
		if !slices.Contains(guides, "docs/"+name+".md") {
			t.Errorf("%s.md is not among %v", name, guides)
		}
	}
}
