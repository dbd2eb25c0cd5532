// Package prose lets a test search the plugin's text for a phrase, wherever the lines break.
package prose

import (
	"strings"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Unwrapped joins each line that the plugin has broken, and each command with the words that lead up to it. JSON stays as it is.
func Unwrapped(output string) string {
	if strings.HasPrefix(output, "{") || strings.HasPrefix(output, "apiVersion:") {
		return output
	}
	var joined []string
	afterCommand := false
	for line := range strings.SplitSeq(output, "\n") {
		if last := len(joined) - 1; last >= 0 && !afterCommand && continues(joined[last], line) {
			joined[last] += " " + strings.TrimLeft(line, " ")
		} else {
			joined = append(joined, line)
		}
		afterCommand = strings.HasPrefix(strings.TrimLeft(line, " "), "kubectl ") && !strings.Contains(line, ",")
	}
	return strings.Join(joined, "\n")
}

// continues relies on the layout: a broken line goes on further to the right than it began, and would not have fitted.
func continues(before, line string) bool {
	words := strings.TrimLeft(line, " ")
	indent := func(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }
	switch {
	case indent(line) <= indent(before), strings.HasPrefix(words, "→ "), strings.HasPrefix(words, "- "), strings.Contains(words, "   "):
		return false
	case strings.HasPrefix(words, "kubectl "):
		return strings.HasSuffix(before, ":") || len(before+" "+words) > text.Width
	default:
		return indent(line) != textStart(before) && indent(line) > 2 && len(before+" "+words) > text.Width
	}
}

// textStart is the column at which the next part of a message would begin, after a label such as "Why:  ".
func textStart(line string) int {
	for _, label := range []string{"Warning: ", "Next: "} {
		if strings.HasPrefix(line, label) {
			return len(label)
		}
	}
	return len(line) - len(strings.TrimLeft(line[max(strings.LastIndex(line, "  "), 0):], " "))
}
