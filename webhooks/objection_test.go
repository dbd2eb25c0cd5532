package webhooks

import (
	"strings"
	"testing"
)

func TestAnObjectionIsOneSentenceAndTheCommand(t *testing.T) {
	nightly := enforcing("nightly")
	for want, decision := range map[string]verdict{
		"KickPolicy nightly decides when this restarts. Run:\n  ":                                 {deny, ruleForeignRestart, nightly},
		"KickPolicy nightly (suspended) decides when this restarts. Run:\n  ":                     {deny, ruleForeignRestart, with(nightly, suspended)},
		"KickPolicy nightly cannot redirect a restartedAt in a manifest. Remove it, and run:\n  ": {deny, ruleDeclared, nightly},
		"this restart bypasses KickPolicy nightly (a dry run). To ask KICK instead: ":             {warn, ruleForeignRestart, with(nightly, dry)},
	} {
		response := answer(decision, restart(t))
		if got := response.Result.Message + strings.Join(response.Warnings, ""); got != want+"kubectl kick restart deployment/web -n shop" {
			t.Errorf("it says %q, want %q and the command", got, want)
		}
	}
}
