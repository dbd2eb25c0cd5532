package textutil

import (
	"slices"
	"strings"
)

// partSeparator stands between the parts of a message. It is stored in requests and events, and plugins of all versions split at it.
const partSeparator = "; "

// JoinParts makes a message of parts, and skips the empty parts. The first part says what is the case, and has to be clear alone. Details
// and advice follow. A part may itself be a message with several parts.
func JoinParts(parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" }), partSeparator)
}

// Parts undoes JoinParts.
func Parts(message string) []string { return strings.Split(message, partSeparator) }

// FirstPart returns what a table shows of a message.
func FirstPart(message string) string {
	first, _, _ := strings.Cut(message, partSeparator)
	return first
}

// OnePart prepares the text of a user or of another program for the first part of a message, so that FirstPart keeps all of that text.
func OnePart(text string) string { return strings.ReplaceAll(text, partSeparator, ", ") }
