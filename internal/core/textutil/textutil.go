// Package textutil keeps the messages of KICK short, and reads lists that people write.
package textutil

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Truncate shortens a text to at most limit bytes, at the boundary of a rune.
func Truncate(text string, limit int) string {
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

// JoinFirst lists up to limit names, and counts the other names together with those that the caller has omitted.
func JoinFirst(limit int, names []string, omitted int) string {
	joined := strings.Join(names[:min(len(names), limit)], ", ")
	if more := max(0, len(names)-limit) + omitted; more > 0 {
		return fmt.Sprintf("%s and %d more", joined, more)
	}
	return joined
}

// JoinShort lists the first three names and counts the others.
func JoinShort(names []string) string { return JoinFirst(3, names, 0) }

// Plural puts a number before the singular or the plural.
func Plural[N int | int32](n N, singular, plural string) string {
	if n == 1 {
		return "1 " + singular
	}
	return fmt.Sprintf("%d %s", n, plural)
}

// SplitList returns the entries of a list with commas, without blanks and empty entries.
func SplitList(list string) []string {
	var entries []string
	for entry := range strings.SplitSeq(list, ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// ObjectName names an object in a text for users, in the form that kubectl prints and accepts, such as secret/db.
func ObjectName[Kind ~string](kind Kind, name string) string {
	return strings.ToLower(string(kind)) + "/" + name
}
