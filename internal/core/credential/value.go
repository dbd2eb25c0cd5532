// Package credential compares a value that a user has in a file with the values in the cluster, and finds it inside other text. No
// result shows any part of a value.
package credential

import (
	"bytes"
	"encoding/binary"
	"unicode/utf16"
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
	switch {
	case bytes.HasPrefix(saved, littleEndianMark):
		saved = fromUTF16(saved, binary.LittleEndian)
	case bytes.HasPrefix(saved, bigEndianMark):
		saved = fromUTF16(saved, binary.BigEndian)
	}
	saved = bytes.TrimPrefix(saved, []byte("\ufeff"))
	return bytes.TrimRight(bytes.ReplaceAll(saved, []byte("\r\n"), []byte("\n")), "\n")
}

func fromUTF16(encoded []byte, order binary.ByteOrder) []byte {
	units := make([]uint16, len(encoded)/2)
	for i := range units {
		units[i] = order.Uint16(encoded[2*i:])
	}
	return []byte(string(utf16.Decode(units)))
}
