package webhooks

import (
	"fmt"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"
)

// command is a command of the plugin for the written workload. It ends a message, so that people can copy it.
func command(verb string, request admission.Request) string {
	return fmt.Sprintf("kubectl kick %s %s/%s -n %s", verb, strings.ToLower(request.Kind.Kind), request.Name, request.Namespace)
}

// named names a policy, and says so if it restarts nothing at present.
func (g guarding) named() string {
	switch {
	case g.suspended:
		return "KickPolicy " + g.policy + " (suspended)"
	case g.dryRun:
		return "KickPolicy " + g.policy + " (a dry run)"
	default:
		return "KickPolicy " + g.policy
	}
}

// objection says why the guard objects to a restart. The command that asks KICK has to follow.
func objection(of verdict) string {
	switch {
	case of.rule == ruleDeclared:
		return of.named() + " cannot redirect a restartedAt in a manifest. Remove it, and run:"
	case of.effect == deny:
		return of.named() + " decides when this restarts. Run:"
	default:
		return "this restart bypasses " + of.named() + ". To ask KICK instead:"
	}
}
