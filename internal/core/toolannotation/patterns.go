package toolannotation

import (
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/core/textutil"
)

// maxPatternSize bounds the size of all regular expressions of one list. Whoever edits a workload writes them, and the manager matches them
// against every source of the namespace.
const maxPatternSize = 2000

// Pattern is an entry of a list of sources.
type Pattern struct {
	Text string
	// literal is true if the text is a valid name. wildcard is true if other names may match. To Reloader, a dot is any character.
	literal, wildcard bool
	expression        *regexp.Regexp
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
		matchesAny := p.wildcard && p.Text[i] == '.'
		if name[i] != p.Text[i] && !matchesAny {
			return false
		}
	}
	return true
}

func isName(text string) bool { return len(validation.IsDNS1123Subdomain(text)) == 0 }

// parsePatterns reads the list in a Reloader annotation, and says which entries it skips. Like Reloader, it anchors an entry without
// brackets, so that a|b means "begins with a or ends with b".
func parsePatterns(list string) (patterns []Pattern, problem string) {
	var invalid, large []string
	all := textutil.SplitList(list)
	remaining := maxPatternSize
	for _, text := range all[:min(len(all), sourceref.MaxAnnotationEntries)] {
		if isName(text) {
			patterns = append(patterns, Pattern{Text: text, literal: true, wildcard: strings.Contains(text, ".")})
			continue
		}
		if len(text) > remaining {
			large = append(large, sourceref.Quoted(text))
			continue
		}
		remaining -= len(text)
		switch expression, size, err := compile("^"+text+"$", remaining); {
		case err != nil:
			invalid = append(invalid, sourceref.Quoted(text))
		case expression == nil:
			large = append(large, sourceref.Quoted(text))
		default:
			remaining -= size
			patterns = append(patterns, Pattern{Text: text, wildcard: true, expression: expression})
		}
	}
	var warnings []string
	if len(invalid) > 0 {
		warnings = append(warnings, textutil.JoinShort(invalid)+" is not a regular expression, and Reloader skips it")
	}
	if len(large) > 0 {
		warnings = append(warnings,
			"KICK skips "+textutil.JoinShort(large)+", because the patterns are too large; write fewer or simpler ones")
	}
	if len(all) > sourceref.MaxAnnotationEntries {
		warnings = append(warnings, fmt.Sprintf("KICK reads only the first %d entries; match the others with a regular expression",
			sourceref.MaxAnnotationEntries))
	}
	return patterns, strings.Join(warnings, "; ")
}

// compile returns nil for an expression whose size exceeds the limit.
func compile(text string, limit int) (expression *regexp.Regexp, size int, err error) {
	parsed, err := syntax.Parse(text, syntax.Perl)
	if err != nil {
		return nil, 0, err
	}
	if size = compiledSize(parsed); size <= limit {
		expression, err = regexp.Compile(text)
	}
	return expression, size, err
}

// compiledSize estimates the size of the compiled expression, in which each repetition is written out.
func compiledSize(expression *syntax.Regexp) int {
	size := 1
	if expression.Op == syntax.OpLiteral {
		size = len(expression.Rune)
	}
	for _, part := range expression.Sub {
		size += compiledSize(part)
	}
	if expression.Op == syntax.OpRepeat {
		size *= max(expression.Min, expression.Max, 1)
	}
	return size
}
