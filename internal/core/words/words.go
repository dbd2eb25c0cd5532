// Package words keeps the messages of KICK short, and reads lists that people write.
package words

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Cut shortens a text to at most limit bytes, at the boundary of a rune.
func Cut(text string, limit int) string {
	const ellipsis = "…"
	if len(text) <= limit {
		return text
	}
	end := limit - len(ellipsis)
	for !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + ellipsis
}

// First lists up to most names, and counts the other names together with those that the caller has omitted.
func First(most int, names []string, omitted int) string {
	shown := strings.Join(names[:min(len(names), most)], ", ")
	if more := max(0, len(names)-most) + omitted; more > 0 {
		return fmt.Sprintf("%s and %d more", shown, more)
	}
	return shown
}

// Some lists the first three names and counts the others.
func Some(names []string) string { return First(3, names, 0) }

// Count puts a number before the singular or the plural.
func Count[N int | int32](n N, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// Split returns the entries of a list with commas, without blanks and empty entries.
func Split(list string) []string {
	var entries []string
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}
