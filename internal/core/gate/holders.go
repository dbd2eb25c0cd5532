package gate

import (
	"github.com/kick-dev/kick/internal/core/policy"
)

// holders names the policies for whose sake a link blocks, each with its kind. A link that blocks under no policy at all has none.
func holders(link check, input Input) []string {
	under := func(policies ...policy.Policy) bool {
		alone := input
		alone.Scope = policy.Scope{Policies: policies}
		return link(alone) != nil
	}
	if under() {
		return nil
	}
	var names []string
	for _, p := range input.Scope.Policies {
		if under(p) {
			names = append(names, p.Reference())
		}
	}
	return names
}
