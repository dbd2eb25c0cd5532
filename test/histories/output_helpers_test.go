package histories

import (
	"strings"

	"github.com/kick-dev/kick/internal/testing/prose"
	"github.com/kick-dev/kick/test/histories/runner"
)

// expectOutput runs a command as an administrator and as edit. A phrase that begins with ! must be absent.
func (s *scenario) expectOutput(command string, phrases ...string) {
	s.Helper()
	for _, editor := range []bool{false, true} {
		s.expectPhrases(command, (runner.Terminal{Cluster: s.c, Editor: editor}).Run(command), phrases...)
	}
}

// expectFromWait is expectOutput for the first seconds of a wait.
func (s *scenario) expectFromWait(form runner.WaitCommand, phrases ...string) {
	s.Helper()
	for _, editor := range []bool{false, true} {
		output, _, _ := runner.Terminal{Cluster: s.c, Editor: editor}.Wait(form, 0)
		s.expectPhrases("wait", output, phrases...)
	}
}

func (s *scenario) expectPhrases(command, output string, phrases ...string) {
	s.Helper()
	for _, phrase := range phrases {
		if phrase, absent := strings.CutPrefix(phrase, "!"); strings.Contains(prose.Unwrapped(output), phrase) == absent {
			s.Errorf("%s should print %q: %t\n%s", command, phrase, !absent, output)
		}
	}
}
