package sourcerecord

import (
	"bytes"
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// Span is a period in which a source or a key provably had one value.
type Span struct {
	// Since is no earlier than the write of the value. Until is no later than the time at which KICK knows that the value was replaced, and
	// zero for the current value.
	Since time.Time `json:"since"`
	Until time.Time `json:"until,omitzero"`
}

// PreviousVersion is an earlier value of a source or a key. KICK keeps a few, and so recognizes a revert: a rollback, an edit that is
// undone, or an emptied Secret that is filled again.
type PreviousVersion struct {
	Span
	// Digest is nil for a key that was absent.
	Digest []byte
}

// PreviousVersions lists earlier values, oldest first.
type PreviousVersions []PreviousVersion

// The list holds maxPreviousVersions values, and the newest minPreviousVersions always stay. A revert to older content only costs a
// restart.
const maxPreviousVersions, minPreviousVersions = 5, 3

// add appends a value that has just been replaced. If a value is restored repeatedly, its first entry stays, because that entry shows the
// order of the values. The list grows by up to minPreviousVersions for such entries.
func (p PreviousVersions) add(digest []byte, since, until time.Time) PreviousVersions {
	next := slices.Concat(p, PreviousVersions{{Span{since, until}, digest}})
	for len(next) > maxPreviousVersions {
		dropped := 0
		for i := len(next) - minPreviousVersions - 1; i > 0; i-- {
			if len(next[:i].spansOf(next[i].Digest)) > 0 {
				dropped = i
			}
		}
		reverted := len(next.spansOf(next[0].Digest)) > 1
		if dropped == 0 && reverted && len(next) <= maxPreviousVersions+minPreviousVersions {
			break
		}
		next = slices.Delete(next, dropped, dropped+1)
	}
	return next
}

// newest returns the last values, between which none was dropped.
func (p PreviousVersions) newest() PreviousVersions { return p[max(0, len(p)-minPreviousVersions):] }

// spansOf returns the spans of one value.
func (p PreviousVersions) spansOf(digest []byte) (spans []Span) {
	for _, version := range p {
		if bytes.Equal(version.Digest, digest) {
			spans = append(spans, version.Span)
		}
	}
	return spans
}

// KeepTried saves the versions that have left Previous since an earlier record, for as long as they have a trial.
func (r *Record) KeepTried(before *Record, hasTrial func(Span) bool) {
	replaced := PreviousVersion{Span{before.ChangedAt, r.ChangedAt}, before.Fingerprint}
	r.Tried = nil
	for _, version := range append(before.Versions(), replaced) {
		onRecord := slices.ContainsFunc(r.Previous, func(kept PreviousVersion) bool { return kept.Since.Equal(version.Since) })
		if !onRecord && hasTrial(version.Span) {
			r.Tried = append(r.Tried, version)
		}
	}
}

// Versions returns all earlier versions on record, in no order.
func (r Record) Versions() PreviousVersions { return slices.Concat(r.Tried, r.Previous) }

// PeriodsWith returns the periods in which the source had the given content before its last change, oldest first.
func (r Record) PeriodsWith(fingerprint []byte) []Span {
	spans := append(r.Tried.spansOf(fingerprint), r.Previous.spansOf(fingerprint)...)
	slices.SortStableFunc(spans, func(a, b Span) int { return a.Since.Compare(b.Since) })
	return spans
}

// LastPeriodWith returns the last period in which the source had the given content before its last change, and false if none is on record.
func (r Record) LastPeriodWith(fingerprint []byte) (Span, bool) {
	spans := r.PeriodsWith(fingerprint)
	if len(spans) == 0 {
		return Span{}, false
	}
	return spans[len(spans)-1], true
}

// WithNewDigest keeps only the entries with the digest old, and gives them the digest next.
func (p PreviousVersions) WithNewDigest(old, next []byte) (kept PreviousVersions) {
	for _, span := range p.spansOf(old) {
		kept = append(kept, PreviousVersion{span, next})
	}
	return kept
}

// Redacted replaces the digests by numbers, which only show which values are equal. The value with the digest old gets next, an
// absent key keeps no digest, and the others get numbers from 2 on.
func (p PreviousVersions) Redacted(old, next []byte) PreviousVersions {
	redacted := slices.Clone(p)
	for i, version := range p {
		switch {
		case bytes.Equal(version.Digest, old):
			redacted[i].Digest = next
		case version.Digest != nil:
			redacted[i].Digest = []byte{byte(2 + p.indexOf(version.Digest))}
		}
	}
	return redacted
}

// indexOf returns the index of the first entry of a value, -1 for none.
func (p PreviousVersions) indexOf(digest []byte) int {
	return slices.IndexFunc(p, func(version PreviousVersion) bool { return bytes.Equal(version.Digest, digest) })
}

// intersect returns the periods that both lists cover.
func intersect(a, b []Span) (both []Span) {
	for _, x := range a {
		for _, y := range b {
			common := Span{timeutil.Latest(x.Since, y.Since), timeutil.Earliest(x.Until, y.Until)}
			if common.Until.IsZero() || common.Since.Before(common.Until) {
				both = append(both, common)
			}
		}
	}
	return both
}

// PeriodsAfter returns the parts of the periods that lie after a write. The timestamp of a write has whole seconds, so a period that began
// earlier continues only after that second.
func PeriodsAfter(periods []Span, writtenAt time.Time) (kept []Span) {
	for _, period := range periods {
		if period.Since.Before(writtenAt) {
			period.Since = writtenAt.Add(time.Second - Precision)
		}
		if period.Since.Before(period.Until) {
			kept = append(kept, period)
		}
	}
	return kept
}
