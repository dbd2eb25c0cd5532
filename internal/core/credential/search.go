package credential

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"iter"
	"slices"
)

const (
	// MinLength is the length of the shortest value that can be searched for. A shorter one occurs in unrelated text by chance.
	MinLength = 8
	// MaxUnpackedSize is how many bytes of a gzip file are unpacked and searched.
	MaxUnpackedSize = 16 << 20

	// maxUnpackedTotal limits all gzip files of one text together, because files inside files multiply.
	maxUnpackedTotal = 4 * MaxUnpackedSize
	// maxLayers is how many encodings may enclose a value, with its escapes as one: a Secret's manifest in gzip in base64 can have four.
	maxLayers = 4
	// maxEscapes is how often a value may be escaped: a URL with %%40 in JSON is escaped three times.
	maxEscapes = 3
	// minGzipSize is the size of gzip's header and trailer.
	minGzipSize = 18
	// largeText is the size from which remembering a text is cheaper than searching it again.
	largeText = 1 << 10
)

// Match is the result of a search in one text.
type Match int

// The results of Find.
const (
	NotFound Match = iota
	Found
	// TooLarge: the value was not found, but the text has compressed data that exceeds MaxUnpackedSize.
	TooLarge
)

// Search finds one value, also where it is part of a URI or a file.
type Search struct {
	// forms are the value as text, as it is in the user's file, and with the + that a query has for a space.
	forms [][]byte
	// multiline is true for a value such as a PEM block. Files indent and wrap those, so white space does not count.
	multiline bool
	// minSize is the least size of the value in any encoding. Only gzip makes a value shorter.
	minSize int
	// alphabet has the bytes that can be part of the value when it is escaped or in base64.
	alphabet [256]bool
	escapes  []escape
	shape    Shape
}

// NewSearch prepares the search for a value. White space around the value does not count.
func NewSearch(value Value) (*Search, error) {
	text := bytes.TrimSpace(plainText(value))
	if len(text) < MinLength {
		return nil, fmt.Errorf("a value of fewer than %d bytes is too short to search for", MinLength)
	}
	raw := bytes.TrimSpace(value) // A binary value may only look like it has a byte order mark.
	s := &Search{multiline: bytes.Contains(text, []byte("\n")), escapes: escapesOf(text), shape: shapeOf(text)}
	for char := '!'; char <= '~'; char++ {
		s.alphabet[char] = true
	}
	for _, char := range slices.Concat(text, raw, []byte("\r\n")) {
		s.alphabet[char] = true
	}
	if s.multiline {
		s.alphabet[' '] = true
		s.alphabet['\t'] = true
		text = withoutSpace(text)
		raw = withoutSpace(raw)
	}
	s.minSize = min(len(text), len(raw), minGzipSize)
	s.forms = slices.CompactFunc([][]byte{raw, text, bytes.ReplaceAll(text, []byte(" "), []byte("+"))}, bytes.Equal)
	return s, nil
}

// Find searches a text for the value: as it is, percent-encoded, escaped, in base64, in UTF-16, in gzip, or in several of these.
func (s *Search) Find(text []byte) Match {
	f := finder{search: s, searched: map[[sha256.Size]byte]int{}}
	switch {
	case f.find(text, maxLayers):
		return Found
	case f.truncated:
		return TooLarge
	default:
		return NotFound
	}
}

// FoundIn reports whether Find finds the value. False does not prove that the value is absent: see TooLarge.
func (s *Search) FoundIn(text []byte) bool { return s.Find(text) == Found }

func (s *Search) writtenOutIn(text []byte) bool {
	if s.multiline {
		text = withoutSpace(text)
	}
	return slices.ContainsFunc(s.forms, func(form []byte) bool { return bytes.Contains(text, form) })
}

// escapedIn tries the escapes in every order, because undoing one too many destroys a value that has its mark.
func (s *Search) escapedIn(text []byte, depth int) bool {
	if depth == 0 {
		return false
	}
	for _, escape := range s.escapes {
		decoded := escape.undo(text)
		if len(decoded) == len(text) {
			continue
		}
		if s.writtenOutIn(decoded) || s.escapedIn(decoded, depth-1) {
			return true
		}
	}
	return false
}

// candidates returns the parts of a text that could be the value, escaped or in base64. Binary data has almost none.
func (s *Search) candidates(text []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for start := 0; start+s.minSize <= len(text); {
			// Reading the shortest candidate from its end skips most bytes of binary data.
			end := start + s.minSize
			first := end
			for first > start && s.alphabet[text[first-1]] {
				first--
			}
			if first > start {
				start = first
				continue
			}
			for end < len(text) && s.alphabet[text[end]] {
				end++
			}
			if !yield(text[start:end]) {
				return
			}
			start = end + 1
		}
	}
}

// finder is the state of one call of Find.
type finder struct {
	search *Search
	// searched has the number of layers to which each large text was searched. Base64 among escapes is decoded more than once.
	searched  map[[sha256.Size]byte]int
	unpacked  int
	truncated bool
}

func (f *finder) find(text []byte, layers int) bool {
	if len(text) < f.search.minSize {
		return false
	}
	if f.search.writtenOutIn(text) {
		return true
	}
	if layers == 0 || f.repeats(text, layers) {
		return false
	}
	if isUTF16(text) && f.find(plainText(text), layers-1) {
		return true
	}
	if bytes.Contains(text, gzipMagic) && f.find(f.unpack(text), layers-1) {
		return true
	}
	for candidate := range f.search.candidates(text) {
		if f.search.escapedIn(candidate, maxEscapes) || f.findInBase64(candidate, layers-1) {
			return true
		}
	}
	return false
}

// findInBase64 also undoes the escapes around base64. It can undo all kinds at once, because no base64 character begins an escape.
func (f *finder) findInBase64(text []byte, layers int) bool {
	for range maxEscapes {
		for decoded := range base64Decodings(text, f.search.minSize*4/3) {
			if f.find(decoded, layers) {
				return true
			}
		}
		size := len(text)
		for _, escape := range generalEscapes {
			text = escape.undo(text)
		}
		if len(text) == size {
			break
		}
	}
	return false
}

// repeats records the search of a large text, and reports whether an earlier one went at least as deep.
func (f *finder) repeats(text []byte, layers int) bool {
	if len(text) < largeText {
		return false
	}
	sum := sha256.Sum256(text)
	earlier := f.searched[sum]
	f.searched[sum] = max(earlier, layers)
	return earlier >= layers
}

func (f *finder) unpack(data []byte) []byte {
	limit := min(MaxUnpackedSize, maxUnpackedTotal-f.unpacked)
	unpacked := gunzip(data, limit+1)
	if len(unpacked) > limit {
		f.truncated = true
		unpacked = unpacked[:limit]
	}
	f.unpacked += len(unpacked)
	return unpacked
}

// withoutSpace removes the white space of ASCII.
func withoutSpace(text []byte) []byte {
	return slices.DeleteFunc(slices.Clone(text), func(char byte) bool { return isSpace[char] })
}

var isSpace = [256]bool{' ': true, '\t': true, '\n': true, '\v': true, '\f': true, '\r': true}
