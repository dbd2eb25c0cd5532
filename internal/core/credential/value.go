// Package credential compares a value that a user has in a file with the values in the cluster, and finds it inside other text. No
// result shows any part of a value.
package credential

import (
	"bytes"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Value is the content of a user's file.
type Value []byte

// Comparison says how a stored value differs from an expected one.
type Comparison int

// The results of Compare.
const (
	Equal Comparison = iota
	// FinalNewline: the two differ only in line breaks or blanks around the value.
	FinalNewline
	// Encoding: the two are the same text, but one has a byte order mark, is UTF-16, or has other line breaks.
	Encoding
	Different
)

// Compare compares a stored value with this one.
func (v Value) Compare(stored []byte) Comparison {
	switch {
	case bytes.Equal(v, stored):
		return Equal
	case bytes.Equal(bytes.TrimSpace(v), bytes.TrimSpace(stored)):
		return FinalNewline
	case bytes.Equal(plainText(v), plainText(stored)):
		return Encoding
	default:
		return Different
	}
}

// The byte order marks of UTF-16.
var (
	littleEndianMark = []byte{0xff, 0xfe}
	bigEndianMark    = []byte{0xfe, 0xff}
)

func isUTF16(text []byte) bool {
	return bytes.HasPrefix(text, littleEndianMark) || bytes.HasPrefix(text, bigEndianMark)
}

// plainText undoes what editors and shells do to a text when they save it.
func plainText(saved []byte) []byte {
	saved, _, _ = transform.Bytes(unicode.BOMOverride(transform.Nop), saved) // The decoders replace what is invalid.
	saved = bytes.TrimSuffix(saved, []byte("\ufffd"))                        // Half a line break, left by a tool that knows no UTF-16.
	return bytes.TrimRight(bytes.ReplaceAll(saved, []byte("\r\n"), []byte("\n")), "\n")
}
