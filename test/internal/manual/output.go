package manual

import (
	"regexp"
	"slices"
	"strings"
)

// varying matches what differs between two runs: timestamps, durations and the endings of Pod names.
var varying = regexp.MustCompile(`\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-][\d:]+)|\b(\d+[dhms])+\b|` +
	`(-[b-df-hj-np-tv-z\d]{8,10})?-[b-df-hj-np-tv-z\d]{5}\b`)

// missingLine returns the first line of a sample that the output lacks, or has in another order. In a sample, "…" stands for any text.
func missingLine(sample []string, output string) (line string, missing bool) {
	rest := strings.Split(output, "\n")
	for _, line := range sample {
		if strings.TrimSpace(line) == "…" {
			continue
		}
		pattern := patternOf(line)
		found := slices.IndexFunc(rest, func(printed string) bool { return pattern.MatchString(masked(printed)) })
		if found < 0 {
			return line, true
		}
		rest = rest[found+1:]
	}
	return "", false
}

func patternOf(line string) *regexp.Regexp {
	parts := strings.Split(masked(line), "…")
	for i, part := range parts {
		parts[i] = regexp.QuoteMeta(strings.TrimSpace(part))
	}
	return regexp.MustCompile("^" + strings.Join(parts, ".*") + "$")
}

// masked also hides the widths of columns.
func masked(line string) string {
	return strings.Join(strings.Fields(varying.ReplaceAllString(line, "#")), " ")
}
