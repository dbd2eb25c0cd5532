//go:build ruleguard

// Package lintrules holds the rules that gocritic's check ruleguard applies (.golangci.yml).
package lintrules

import "github.com/quasilyte/go-ruleguard/dsl"

// oneAssignment keeps the reader from pairing the two sides of an assignment by counting.
func oneAssignment(m dsl.Matcher) {
	m.Match(`$a, $b = $x, $y`).
		Where(m["a"].Text != m["y"].Text || m["b"].Text != m["x"].Text). // A swap has to be one statement.
		Report(`write one assignment on a line`)
	m.Match(`$_, $_ := $_, $_`, `$_, $_, $_, $*_ := $_, $_, $_, $*_`, `$_, $_, $_, $*_ = $_, $_, $_, $*_`).
		Report(`write one assignment on a line`)
}

// mixedCondition asks for a name where && and || meet, with or without brackets.
func mixedCondition(m dsl.Matcher) {
	m.Match(
		`$_ && $_ || $_`, `$_ || $_ && $_`,
		`($_ && $_) || $_`, `$_ || ($_ && $_)`, `!($_ && $_) || $_`, `$_ || !($_ && $_)`,
		`($_ || $_) && $_`, `$_ && ($_ || $_)`, `!($_ || $_) && $_`, `$_ && !($_ || $_)`,
	).Report(`the condition mixes && and ||: give one part a name, or return early`)
}
