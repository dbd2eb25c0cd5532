package pluginwait

import (
	"os/exec"
	"testing"
)

func TestOnlyAPluginThatKeepsWaitingPasses(t *testing.T) {
	const printsBoth = `echo first; echo second >&2; `
	const waits = `while sleep 0.01; do :; done`
	for script, passes := range map[string]bool{
		`trap 'echo interrupted while waiting >&2; exit 1' TERM; ` + printsBoth + waits: true,
		`trap 'echo interrupted while waiting >&2; exit 0' TERM; ` + printsBoth + waits: false,
		`trap '' TERM; ` + printsBoth + `exit 0`:                                        false,
		`trap '' TERM; ` + printsBoth + `exit 1`:                                        false,
		`echo first; echo timed out waiting >&2; exit 1`:                                false,
	} {
		if _, _, err := Interrupt(exec.CommandContext(t.Context(), "sh", "-c", script), "first", "second"); (err == nil) != passes {
			t.Errorf("%s: got %v", script, err)
		}
	}
}
