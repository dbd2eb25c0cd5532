package main

import (
	"os"
	"regexp"
	"runtime/debug"
	"testing"
)

func TestTheVersionComesFromTheLinkerOrTheModule(t *testing.T) {
	for name, tc := range map[string]struct{ linked, module, want string }{
		"a release":           {"v1.2.3", "v1.0.0", "v1.2.3"},
		"go install":          {"", "v1.0.0", "v1.0.0"},
		"a build without git": {"", "(devel)", "development"},
		"a build of one file": {"", "", "development"},
	} {
		if got := versionOf(tc.linked, &debug.BuildInfo{Main: debug.Module{Version: tc.module}}); got != tc.want {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

// `go install PATH@VERSION` refuses such a module.
func TestTheModuleHasNoReplaceOrExclude(t *testing.T) {
	module, err := os.ReadFile("../../go.mod")
	if found := regexp.MustCompile(`(?m)^(replace|exclude)\b.*`).Find(module); err != nil || found != nil {
		t.Errorf("go.mod has %q (%v)", found, err)
	}
}
