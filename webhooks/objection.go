package webhooks

import (
	"fmt"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/kick-dev/kick/internal/core/policy"
)

// command is a command of the plugin for the written workload. It ends a message, so that people can copy it.
func command(verb string, request admission.Request) string {
	return fmt.Sprintf("kubectl kick %s %s/%s -n %s", verb, strings.ToLower(request.Kind.Kind), request.Name, request.Namespace)
}

// named names a policy, and says so if it restarts nothing at present.
func (g guarding) named() string {
	title := policy.Policy{Name: g.policy, Cluster: g.cluster}.Title()
	switch {
	case g.suspended:
		return title + " (suspended)"
	case g.dryRun:
		return title + " (a dry run)"
	default:
		return title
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
