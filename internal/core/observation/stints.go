package observation

import (
	"bytes"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/instant"
)

// Span is a time in which a source or a key provably had one value.
type Span struct {
	// Since is no earlier than the value came. Until is no later than KICK knows it to have left, and zero while it lasts.
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"`
}

// Stint is an earlier value of a source or a key. KICK keeps a few, and so recognizes a rollback, an edit that is taken back, or an
// emptied Secret that is filled again.
type Stint struct {
	Span
	// Digest is nil for a key that was absent.
	Digest []byte
}

// Stints lists earlier values, oldest first.
type Stints []Stint

// The list holds maxStints values, and the newest keptStints always stay. Content that returns from further back only costs a restart.
const maxStints, keptStints = 5, 3

// ended adds a value that has just been replaced. A value that keeps coming back keeps its first stint, which shows the order of the
// values. The list grows by up to keptStints for that.
func (s Stints) ended(digest []byte, since, until time.Time) Stints {
	next := slices.Concat(s, Stints{{Span{since, until}, digest}})
	for len(next) > maxStints {
		dropped := 0
		for i := len(next) - keptStints - 1; i > 0; i-- {
			if len(next[:i].of(next[i].Digest)) > 0 {
				dropped = i
			}
		}
		cameBack := len(next.of(next[0].Digest)) > 1
		if dropped == 0 && cameBack && len(next) <= maxStints+keptStints {
			break
		}
		next = slices.Delete(next, dropped, dropped+1)
	}
	return next
}

// newest returns the last values, between which none was dropped.
func (s Stints) newest() Stints { return s[max(0, len(s)-keptStints):] }

// of returns the spans of one value.
func (s Stints) of(digest []byte) (spans []Span) {
	for _, stint := range s {
		if bytes.Equal(stint.Digest, digest) {
			spans = append(spans, stint.Span)
		}
	}
	return spans
}

// LastHad returns the last time in which the source had some content before its last change, and false if none is on record.
func (r Record) LastHad(fingerprint []byte) (Span, bool) {
	spans := r.Earlier.of(fingerprint)
	if len(spans) == 0 {
		return Span{}, false
	}
	return spans[len(spans)-1], true
}

// Redigested keeps only the stints of one value, under another digest.
func (s Stints) Redigested(old, next []byte) (kept Stints) {
	for _, span := range s.of(old) {
		kept = append(kept, Stint{span, next})
	}
	return kept
}

// Numbered replaces the digests by numbers, which only show which values are equal. The value with the digest old gets next, an
// absent key keeps no digest, and the others get numbers from 2 on.
func (s Stints) Numbered(old, next []byte) Stints {
	numbered := slices.Clone(s)
	for i, stint := range s {
		switch {
		case bytes.Equal(stint.Digest, old):
			numbered[i].Digest = next
		case stint.Digest != nil:
			numbered[i].Digest = []byte{byte(2 + s.first(stint.Digest))}
		}
	}
	return numbered
}

// first returns the index of the first stint of a value, -1 for none.
func (s Stints) first(digest []byte) int {
	return slices.IndexFunc(s, func(stint Stint) bool { return bytes.Equal(stint.Digest, digest) })
}

// overlaps returns the times that lie in a span of both lists.
func overlaps(a, b []Span) (both []Span) {
	for _, x := range a {
		for _, y := range b {
			common := Span{instant.Latest(x.Since, y.Since), instant.Earliest(x.Until, y.Until)}
			if common.Until.IsZero() || common.Since.Before(common.Until) {
				both = append(both, common)
			}
		}
	}
	return both
}
