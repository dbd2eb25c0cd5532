package main

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"sigs.k8s.io/yaml"
)

func TestDependabotUpdatesEveryModuleThatIsNotPinned(t *testing.T) {
	var config struct {
		Updates []struct {
			Ecosystem   string   `json:"package-ecosystem"`
			Directories []string `json:"directories"`
		} `json:"updates"`
	}
	if err := yaml.Unmarshal([]byte(read(filepath.Join(checkout, ".github", "dependabot.yml"))), &config); err != nil {
		t.Fatal(err)
	}
	known := []string{"/test/testbed/components/argo-rollouts", "/test/testbed/components/kubernetes"}
	for _, update := range config.Updates {
		if update.Ecosystem == "gomod" {
			known = append(known, update.Directories...)
		}
	}
	var modules []string
	for _, pattern := range []string{"go.mod", "hack/*/go.mod", "test/*/go.mod", "test/testbed/components/*/go.mod"} {
		for _, file := range must(fs.Glob(os.DirFS(checkout), pattern)) {
			modules = append(modules, path.Dir("/"+file))
		}
	}
	slices.Sort(known)
	slices.Sort(modules)
	if !slices.Equal(known, modules) {
		t.Errorf("the updated and the pinned modules are %v, but the checkout has %v", known, modules)
	}
}
