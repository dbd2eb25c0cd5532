package foreign

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/words"
)

// mostSteps bounds the size of all regular expressions of one list. Whoever edits a workload writes them, and the manager matches them
// against every source of the namespace.
const mostSteps = 2000

// Pattern is an entry of a list of sources.
type Pattern struct {
	Text string
	// spelled is true if the text is a valid name. open is true if other names may match. To Reloader, a dot is any character.
	spelled, open bool
	expression    *regexp.Regexp
}

// Matches reports whether the entry names a source.
func (p Pattern) Matches(name string) bool {
	if p.expression != nil {
		return p.expression.MatchString(name)
	}
	if len(name) != len(p.Text) {
		return false
	}
	for i := range len(name) {
		if name[i] != p.Text[i] && (!p.open || p.Text[i] != '.') {
			return false
		}
	}
	return true
}

func isName(text string) bool { return len(validation.IsDNS1123Subdomain(text)) == 0 }

// parsePatterns reads a list of Reloader, and says which entries it skips. Like Reloader, it anchors an entry without brackets, so that
// a|b means "begins with a or ends with b".
func parsePatterns(list string) (patterns []Pattern, complaint string) {
	var invalid, large []string
	all, left := words.Split(list), mostSteps
	for _, text := range all[:min(len(all), deps.MostNamed)] {
		if isName(text) {
			patterns = append(patterns, Pattern{Text: text, spelled: true, open: strings.Contains(text, ".")})
			continue
		}
		if len(text) > left {
			large = append(large, deps.Quoted(text))
			continue
		}
		left -= len(text)
		switch expression, steps, err := compile("^"+text+"$", left); {
		case err != nil:
			invalid = append(invalid, deps.Quoted(text))
		case expression == nil:
			large = append(large, deps.Quoted(text))
		default:
			left -= steps
			patterns = append(patterns, Pattern{Text: text, open: true, expression: expression})
		}
	}
	var said []string
	if len(invalid) > 0 {
		said = append(said, words.Some(invalid)+" is not a regular expression, and Reloader skips it")
	}
	if len(large) > 0 {
		said = append(said, "KICK skips "+words.Some(large)+", because the patterns are too large; write fewer or simpler ones")
	}
	if len(all) > deps.MostNamed {
		said = append(said, fmt.Sprintf("KICK reads only the first %d entries; match the others with a regular expression", deps.MostNamed))
	}
	return patterns, strings.Join(said, "; ")
}

// compile returns nil for an expression of more than most steps.
func compile(text string, most int) (expression *regexp.Regexp, steps int, err error) {
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, 0, err
	}
	if steps = stepsOf(parsed); steps <= most {
		expression, err = regexp.Compile(text)
	}
	return expression, steps, err
}

// stepsOf estimates the size of the compiled expression, in which each repetition is written out.
func stepsOf(expression *syntax.Regexp) int {
	steps := 1
	if expression.Op == syntax.OpLiteral {
		steps = len(expression.Rune)
	}
	for _, part := range expression.Sub {
		steps += stepsOf(part)
	}
	if expression.Op == syntax.OpRepeat {
		steps *= max(expression.Min, expression.Max, 1)
	}
	return steps
}
