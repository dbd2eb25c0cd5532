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

// replacesReadyPods keeps the advice to replace ready Pods in internal/kubectl/replacement, which checks the gate first.
func replacesReadyPods(m dsl.Matcher) {
	advises := func(text dsl.Var) bool {
		return text.Node.Is(`BasicLit`) && !text.Text.Matches(`somebody has to`) &&
			(text.Text.Matches(`(?i)rollout resume|\blower (the|its) partition|\bdelete (the|its|all|these|those)( \w+)? Pods\b`) ||
				text.Text.Matches(`(run|use|:) .?kubectl rollout restart|^"kubectl rollout restart( %| ?")`))
	}
	const message = `this replaces ready Pods without a check: use replacement.Advise or Method.Pointer for a managed workload`
	m.Match(`$x + $_`, `$_ + $x`, `$_ = $x`, `$_ := $x`, `return $x`, `const $_ = $x`, `var $_ = $x`).Where(advises(m["x"])).Report(message)
	m.Match(`$_($x, $*_)`, `$_($_, $x, $*_)`, `$_($_, $_, $x, $*_)`, `$_{$*_, $_: $x, $*_}`, `$_{$x, $*_}`).
		Where(advises(m["x"])).Report(message)
	m.Match(`$_{$*_, ReplacesPods: $_, $*_}`, `$_.ReplacesPods = $_`).Report(message)
}
