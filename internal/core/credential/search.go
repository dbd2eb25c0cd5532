package credential

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"html"
	"slices"
	"strconv"
)

// MinLength is the length of the shortest value that can be searched for. A shorter one occurs in unrelated text by chance.
const MinLength = 8

// maxLayers is how many encodings may enclose a value: Docker's auth in a JSON string in base64 has three.
const maxLayers = 3

// Search finds one value, also where it is part of a URI or a file.
type Search struct {
	// forms are the value as it is, and as the formats write it that double a character or replace a space.
	forms [][]byte
	// multiline is true for a value such as a PEM block. Files indent and wrap those, so white space does not count.
	multiline bool
}

// NewSearch prepares the search for a value. White space around the value does not count.
func NewSearch(value Value) (*Search, error) {
	text := bytes.TrimSpace(plainText(value))
	if len(text) < MinLength {
		return nil, fmt.Errorf("a value of fewer than %d bytes is too short to search for", MinLength)
	}
	s := &Search{multiline: bytes.Contains(text, []byte("\n"))}
	if s.multiline {
		text = withoutSpace(text)
		value = withoutSpace(value)
	}
	s.forms = [][]byte{text, bytes.TrimSpace(value)} // A binary value may only look like it has a byte order mark.
	for _, escape := range [][2]string{{"'", "''"}, {`"`, `""`}, {"$", "$$"}, {"%", "%%"}, {"'", `'\''`}, {" ", "+"}} {
		s.forms = append(s.forms, bytes.ReplaceAll(text, []byte(escape[0]), []byte(escape[1])))
	}
	slices.SortFunc(s.forms, bytes.Compare)
	s.forms = slices.CompactFunc(s.forms, bytes.Equal)
	return s, nil
}

// FoundIn reports whether a text holds the value: as it is, percent-encoded, escaped, in base64, or in UTF-16.
func (s *Search) FoundIn(text []byte) bool {
	mayBeUTF16 := len(text) > 0 && text[0] >= 0xfe
	if mayBeUTF16 && s.foundIn(plainText(text), maxLayers) {
		return true
	}
	return s.foundIn(text, maxLayers)
}

func (s *Search) foundIn(text []byte, layers int) bool {
	if len(text) < MinLength {
		return false
	}
	compared := text
	if s.multiline {
		compared = withoutSpace(text)
	}
	if slices.ContainsFunc(s.forms, func(form []byte) bool { return bytes.Contains(compared, form) }) {
		return true
	}
	if layers == 0 {
		return false
	}
	for _, decode := range decoders {
		if bytes.IndexByte(text, decode.mark) < 0 {
			continue
		}
		if decoded := decode.run(text); len(decoded) < len(text) && s.foundIn(decoded, layers-1) {
			return true
		}
	}
	return s.foundInBase64(text, layers-1)
}

// decoders each undo one way of escaping. They keep what is not a valid escape.
var decoders = []struct {
	mark byte
	run  func([]byte) []byte
}{
	{'%', decodePercent},
	{'\\', decodeBackslashes},
	{'&', func(text []byte) []byte { return []byte(html.UnescapeString(string(text))) }},
}

func decodePercent(text []byte) []byte {
	decoded := make([]byte, 0, len(text))
	var char [1]byte
	for i := 0; i < len(text); i++ {
		char[0] = text[i]
		if char[0] == '%' && i+2 < len(text) {
			if _, err := hex.Decode(char[:], text[i+1:i+3]); err == nil {
				i += 2
			}
		}
		decoded = append(decoded, char[0])
	}
	return decoded
}

// decodeBackslashes covers JSON, YAML, Java properties, .pgpass and shells. An unknown escape stands for its character.
func decodeBackslashes(text []byte) []byte {
	decoded := make([]byte, 0, len(text))
	for rest := string(text); rest != ""; {
		if rest[0] != '\\' || len(rest) == 1 {
			decoded = append(decoded, rest[0])
			rest = rest[1:]
		} else if char, _, tail, err := strconv.UnquoteChar(rest, '"'); err == nil {
			decoded = append(decoded, string(char)...)
			rest = tail
		} else {
			decoded = append(decoded, rest[1])
			rest = rest[2:]
		}
	}
	return decoded
}

// foundInBase64 decodes each run of base64 characters, in both alphabets and across line breaks. A run may begin with characters that are
// not part of the encoded text, so it is decoded from each of its first four positions.
func (s *Search) foundInBase64(text []byte, layers int) bool {
	var run []byte
	for i := 0; i <= len(text); i++ {
		var char byte
		if i < len(text) {
			char = text[i]
		}
		if standard := base64Chars[char]; standard != 0 {
			run = append(run, standard)
			continue
		}
		if char == '\n' || char == '\r' {
			continue
		}
		for start := 0; start < 4 && len(run)-start > MinLength; start++ {
			encoded := run[start:]
			if len(encoded)%4 == 1 {
				encoded = encoded[:len(encoded)-1]
			}
			decoded, _ := base64.RawStdEncoding.AppendDecode(nil, encoded) // The characters and the length are valid.
			if s.foundIn(decoded, layers) {
				return true
			}
		}
		run = run[:0]
	}
	return false
}

// base64Chars maps the characters of both alphabets to those of the standard one, and all others to zero.
var base64Chars = func() (chars [256]byte) {
	for _, char := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/") {
		chars[char] = char
	}
	chars['-'] = '+'
	chars['_'] = '/'
	return chars
}()

func withoutSpace(text []byte) []byte { return bytes.Join(bytes.Fields(text), nil) }
