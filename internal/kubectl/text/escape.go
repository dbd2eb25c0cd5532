package text

import (
	"fmt"
	"reflect"
	"strings"
	"unicode"
	"unicode/utf8"
)

// IsControl reports whether a terminal would act on a character instead of showing it: it may move the cursor, erase, or reorder a line.
// Line feeds and tabs do not count, because the plugin's own layout needs them.
func IsControl(r rune) bool {
	return r != '\n' && r != '\t' && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp)
}

// Escape escapes each control character, and each byte that is not valid UTF-8. ESC and CR are escaped as kubectl escapes them. JSON never
// contains those two characters, and the other escapes are JSON's own, so a JSON document keeps its values.
func Escape(text string) string {
	if utf8.ValidString(text) && !strings.ContainsFunc(text, IsControl) {
		return text
	}
	var escaped strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&escaped, `\x%02x`, text[0])
		case r == '\x1b':
			escaped.WriteString("^[")
		case r == '\r':
			escaped.WriteString(`\r`)
		case IsControl(r):
			fmt.Fprintf(&escaped, `\u%04x`, r)
		default:
			escaped.WriteRune(r)
		}
		text = text[size:]
	}
	return escaped.String()
}

// OneLine makes a text fit into one line or cell. With a line feed, a user's text could imitate a line of the plugin's output.
func OneLine(text string) string { return Escape(whitespaceReplacer.Replace(text)) }

var whitespaceReplacer = strings.NewReplacer("\r\n", " ", "\n", " ", "\t", " ")

// oneLineArgs applies OneLine to the texts among the arguments of a format.
func oneLineArgs(args []any) []any {
	result := make([]any, len(args))
	for i, arg := range args {
		if _, is := arg.(error); is || reflect.ValueOf(arg).Kind() == reflect.String {
			arg = OneLine(fmt.Sprint(arg))
		}
		result[i] = arg
	}
	return result
}
