package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestAShellReadsTheEnvironmentWhateverTheFolderIsCalled(t *testing.T) {
	for _, name := range []string{"kick", "kick (1)", "Bob's $work"} {
		dir := filepath.Join(t.TempDir(), name)
		if err := os.Mkdir(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := (state{}).writeEnvironment(dir); err != nil {
			t.Fatal(err)
		}
		got, err := exec.CommandContext(t.Context(), "sh", "-ec", `. "$0/testbed.env"; printf %s "$KUBECONFIG"`, dir).CombinedOutput()
		if err != nil || string(got) != kubeconfig(dir) {
			t.Errorf("KUBECONFIG is %q, want %q: %v", got, kubeconfig(dir), err)
		}
	}
}
