package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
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
	modules := moduleFolders()
	slices.Sort(known)
	slices.Sort(modules)
	if !slices.Equal(known, modules) {
		t.Errorf("the updated and the pinned modules are %v, but the checkout has %v", known, modules)
	}
}

func TestEachPartOfCIHasAJob(t *testing.T) {
	var parts []string
	for _, match := range regexp.MustCompile(`(?m)^part_(\S+)\(\)`).FindAllStringSubmatch(read(filepath.Join(checkout, ".ci", "run")), -1) {
		parts = append(parts, match[1])
	}
	if want := "part: [" + strings.Join(parts, ", ") + "]"; !strings.Contains(read(filepath.Join(checkout, ".github", "workflows", "ci.yml")), want) {
		t.Errorf("ci.yml lacks %s", want)
	}
}

// Whoever can move a tag of an action could otherwise sign a release. Dependabot updates the commit and its comment together.
func TestWorkflowsRunNothingThatAMovedTagCanChange(t *testing.T) {
	outside := regexp.MustCompile(`(?m)(?:uses: +[^. ]|go (?:install|run) +\S+@).*$`)
	pinned := regexp.MustCompile(`^uses: \S+@[0-9a-f]{40} # v\d+\.\d+\.\d+$|^go \w+ \S+@v\d+\.\d+\.\d+( |$)`)
	for _, pattern := range []string{".github/workflows/*", ".github/actions/*/*"} {
		found := 0
		for _, file := range must(fs.Glob(os.DirFS(checkout), pattern)) {
			for _, line := range outside.FindAllString(read(filepath.Join(checkout, file)), -1) {
				found++
				if !pinned.MatchString(line) {
					t.Errorf("%s: %q: write an action as NAME@COMMIT # v1.2.3, and a Go module as PATH@v1.2.3", file, line)
				}
			}
		}
		if found == 0 {
			t.Errorf("%s uses no action", pattern)
		}
	}
}

func TestCIGoesOnAfterAFailureAndEndsWithEachResult(t *testing.T) {
	fake(t, "make", `[ "$1" != test-race ]`)
	script := filepath.Join(checkout, ".ci", "run")
	output, err := exec.CommandContext(t.Context(), script, "race", "clusters").Output()
	if err == nil || !regexp.MustCompile(`\nrace +\d+ min .* FAILED\nclusters .* passed\n$`).Match(output) {
		t.Errorf("%s%v", output, err)
	}
	_, err = command(t.Context(), nil, script, "clusters", "rcae")
	wantError(t, err, `no part "rcae"`)
}

func moduleFolders() (modules []string) {
	for _, pattern := range []string{"go.mod", "hack/*/go.mod", "test/*/go.mod", "test/testbed/components/*/go.mod"} {
		for _, file := range must(fs.Glob(os.DirFS(checkout), pattern)) {
			modules = append(modules, path.Dir("/"+file))
		}
	}
	return modules
}

func TestEveryModuleHasTheToolchainThatTheREADMENames(t *testing.T) {
	named := regexp.MustCompile(`Go (\d+\.\d+\.\d+)`).FindStringSubmatch(read(filepath.Join(checkout, "README.md")))
	if named == nil {
		t.Fatal("README.md names no version of Go")
	}
	for _, folder := range moduleFolders() {
		if want := "toolchain go" + named[1] + "\n"; !strings.Contains(read(filepath.Join(checkout, folder, "go.mod")), want) {
			t.Errorf("the module in %s lacks %s", folder, want)
		}
	}
}
