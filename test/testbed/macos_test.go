package testbed

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
)

// No build on Linux reads the files for other systems. The test builds only the packages that have such files, which have few imports.
func TestTheFilesForMacOSCompile(t *testing.T) {
	var folders []string
	for _, pattern := range []string{"../internal/*/*_other.go", "../testbed/internal/*/*_other.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("no file matches %s: %v", pattern, err)
		}
		for _, file := range files {
			folders = append(folders, filepath.Dir(file))
		}
	}
	build := exec.CommandContext(t.Context(), "go", slices.Concat([]string{"build"}, folders)...)
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=darwin", "GOARCH=arm64")
	if out, err := build.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
