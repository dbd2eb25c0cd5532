package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/hack/internal/constants"
	"github.com/kick-dev/kick/internal/core/gate"
	"github.com/kick-dev/kick/internal/core/requeststatus"
)

// row is a check with its result for each kind of restart.
type row struct {
	check

	name    gate.CheckName
	results []string
}

// evaluate returns one row for each check of the gate, in the gate's order.
func evaluate(described map[gate.CheckName]check) ([]row, error) {
	var rows []row
	for position, result := range gate.RunChecks(unblocked()) {
		current := row{check: described[result.Name], name: result.Name}
		if len(current.examples) == 0 {
			return nil, fmt.Errorf("the check %q has no example: add one to hack/gate/checks.go", result.Name)
		}
		for _, r := range restarts {
			cell, err := r.resultOf(position, current.examples)
			if err != nil {
				return nil, fmt.Errorf("the check %q: %w", result.Name, err)
			}
			current.results = append(current.results, cell)
		}
		rows = append(rows, current)
	}
	return rows, nil
}

// resultOf says what the check at a position of the gate does to this kind of restart.
func (r restart) resultOf(position int, examples []example) (string, error) {
	var bypassed []string
	for _, e := range examples {
		input := unblocked()
		e.edit(&input)
		if block := gate.RunChecks(input)[position].Block; block == nil || block.Reason != e.reason {
			return "", fmt.Errorf("the example for %s does not block a change with that reason", e.reason)
		}
		if gate.RunChecks(r.request(input))[position].Block == nil {
			bypassed = append(bypassed, e.exception)
		}
	}
	switch {
	case len(bypassed) == 0:
		return "waits", nil
	case len(bypassed) == len(examples):
		return "**bypasses**", nil
	case slices.Contains(bypassed, ""):
		return "", fmt.Errorf("%s bypasses only some of the examples: give those a name", r.title)
	default:
		return "**bypasses** only " + strings.Join(bypassed, " and "), nil
	}
}

// checkEveryReasonHasExample looks at the reasons of the API with which the gate can block. WaitingForRollout comes before the gate.
func checkEveryReasonHasExample(folder string, described map[gate.CheckName]check) error {
	source, err := constants.Parse(folder)
	if err != nil {
		return err
	}
	covered := map[string]bool{}
	for _, c := range described {
		for _, e := range c.examples {
			covered[e.reason] = true
		}
	}
	for _, c := range source.Constants() {
		phase := requeststatus.WaitFor(c.Value).Phase
		if phase != "" && phase != v1alpha1.PhaseWaitingForRollout && !covered[c.Value] {
			return fmt.Errorf("the reason %s has no example: add one to hack/gate/checks.go", c.Value)
		}
	}
	return nil
}
