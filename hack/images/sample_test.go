package main

import (
	"io/fs"
	"os"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/yaml"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// manualPages returns the text of the README and of every page in docs.
func manualPages(t *testing.T) (pages []string) {
	t.Helper()
	root := os.DirFS("../..")
	for _, start := range []string{"README.md", "docs"} {
		err := fs.WalkDir(root, start, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".md") {
				return err
			}
			page, err := fs.ReadFile(root, path)
			pages = append(pages, string(page))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return pages
}

func TestTheManualHasTheWindowsOfThePictures(t *testing.T) {
	want := samplePolicy()
	for _, page := range manualPages(t) {
		for _, rest := range strings.Split(page, "```yaml\n")[1:] {
			block, _, _ := strings.Cut(rest, "```")
			var written v1alpha1.KickPolicy
			isSample := yaml.Unmarshal([]byte(block), &written) == nil && written.Name == want.Name
			if isSample && equality.Semantic.DeepEqual(written.Spec.Schedule.Windows, want.Spec.Schedule.Windows) {
				return
			}
		}
	}
	t.Errorf("no YAML block of the manual has a KickPolicy %s with the windows %+v", want.Name, want.Spec.Schedule.Windows)
}

func TestThePicturesTellTheirStoryWithoutTooltips(t *testing.T) {
	var drawn strings.Builder
	if err := sampleTimeline().WriteSVG(&drawn); err != nil {
		t.Fatal(err)
	}
	if err := sampleCalendar().WriteSVG(&drawn); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		">secret/db", ">OutsideSchedule", ">OutsideSchedule, AwaitingCanary, CanaryFailed", ">RolloutFailed", ">canary", ">soak 5m",
		">02:00", ":00 Europe/Berlin", ">02:00–04:00",
	} {
		if !strings.Contains(drawn.String(), want+"</text>") {
			t.Errorf("no text ends with %q", want)
		}
	}
}
