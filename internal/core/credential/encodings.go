package credential

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"html"
	"io"
	"iter"
	"slices"
	"strconv"
)

// An escape is one way to write special characters. A text without its mark does not use it.
type escape struct {
	mark []byte
	// decode keeps what is not a valid escape.
	decode func([]byte) []byte
}

// generalEscapes can write any character. Python's configparser, Symfony and systemd double the % of a percent-encoded one.
var generalEscapes = []escape{
	replacement("%%", "%"),
	{[]byte("%"), decodePercent},
	{[]byte(`\`), decodeBackslashes},
	{[]byte("&"), func(text []byte) []byte { return []byte(html.UnescapeString(string(text))) }},
}

// escapesOf returns the escapes that can change a value.
func escapesOf(value []byte) []escape {
	escapes := slices.Clone(generalEscapes)
	for _, special := range []struct{ written, meant string }{
		{"$$", "$"},   // Kubernetes, Compose, make
		{"''", "'"},   // YAML, SQL
		{`""`, `"`},   // CSV, ADO.NET
		{`'\''`, "'"}, // shells
	} {
		if bytes.Contains(value, []byte(special.meant)) {
			escapes = append(escapes, replacement(special.written, special.meant))
		}
	}
	return escapes
}

// undo returns a shorter text if the text uses the escape.
func (e escape) undo(text []byte) []byte {
	if !bytes.Contains(text, e.mark) {
		return text
	}
	return e.decode(text)
}

func replacement(written, meant string) escape {
	return escape{[]byte(written), func(text []byte) []byte { return bytes.ReplaceAll(text, []byte(written), []byte(meant)) }}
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

// base64Decodings decodes each run of at least minLength base64 characters, in both alphabets and across line breaks. A run may begin with
// characters that are not part of the encoded text, so it is decoded from each of its first four positions. Each result overwrites the
// previous one.
func base64Decodings(text []byte, minLength int) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var run, decoded []byte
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
			for start := 0; start < 4 && len(run)-start >= minLength; start++ {
				encoded := run[start:]
				if len(encoded)%4 == 1 {
					encoded = encoded[:len(encoded)-1]
				}
				decoded, _ = base64.RawStdEncoding.AppendDecode(decoded[:0], encoded) // The characters and the length are valid.
				if !yield(decoded) {
					return
				}
			}
			run = run[:0]
		}
	}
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

// gzipMagic begins every gzip stream (RFC 1952).
var gzipMagic = []byte{0x1f, 0x8b, 0x08}

// gunzip unpacks and joins the gzip streams anywhere in the data, up to limit bytes.
func gunzip(data []byte, limit int) []byte {
	var unpacked []byte
	var stream gzip.Reader
	for len(unpacked) < limit {
		start := bytes.Index(data, gzipMagic)
		if start < 0 {
			break
		}
		rest := bytes.NewReader(data[start:])
		if stream.Reset(rest) == nil {
			stream.Multistream(false)
			part, _ := io.ReadAll(io.LimitReader(&stream, int64(limit-len(unpacked)))) // A damaged stream counts as far as it is readable.
			unpacked = append(unpacked, part...)
		}
		data = data[len(data)-rest.Len():]
	}
	return unpacked
}
