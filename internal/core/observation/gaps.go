package observation

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/instant"
)

// Gap is a time in which a Secret had lost all its keys. Until is zero while the gap lasts.
//
// The record keeps the digests of the last content across a gap. So KICK recognizes that content when it returns, and restarts only
// the Pods that started within the gap.
type Gap struct{ From, Until time.Time }

// maxGaps bounds the gaps of a record. Beyond it the oldest two count as one, which can only cost an extra restart.
const maxGaps = 4

// Emptied reports whether the Secret had keys and has none now.
func (r Record) Emptied() bool { return len(r.Gaps) > 0 && r.Gaps[len(r.Gaps)-1].Until.IsZero() }

// hasContent reports whether the recorded content has a key.
func (r Record) hasContent() bool {
	return r.Keys == nil || slices.ContainsFunc(r.Keys, func(key KeyRecord) bool { return key.Digest != nil })
}

// crossGap records that a gap begins or ends.
func (r *Record) crossGap(at time.Time) {
	if len(r.Gaps) == 0 {
		r.ContentAt = r.ChangedAt
	}
	r.ChangedAt, r.Pending, r.Gaps = at, true, slices.Clone(r.Gaps)
	if r.Emptied() {
		r.Gaps[len(r.Gaps)-1].Until = at
		return
	}
	if r.Gaps = append(r.Gaps, Gap{From: at}); len(r.Gaps) > maxGaps {
		r.Gaps[1].From = r.Gaps[0].From
		r.Gaps = r.Gaps[1:]
	}
}

// gapEdge is when a gap last began or ended, zero without gaps.
func (r Record) gapEdge() time.Time {
	if len(r.Gaps) == 0 {
		return time.Time{}
	}
	last := r.Gaps[len(r.Gaps)-1]
	return instant.Latest(last.From, last.Until)
}

// Return describes content that came back unchanged after gaps.
type Return struct {
	// ContentAt is when the content itself last changed.
	ContentAt time.Time
	Gaps      []Gap
}

// Returned is nil unless the last change that concerns a reference only brought back earlier content.
func (r Record) Returned(reference deps.Reference) *Return {
	if len(r.Gaps) == 0 || r.Emptied() {
		return nil
	}
	contentAt := r.ContentAt
	if !reference.Whole && r.Keys != nil {
		contentAt, _ = r.keyChanges(reference)
	}
	if !contentAt.Before(r.gapEdge()) {
		return nil
	}
	return &Return{ContentAt: contentAt, Gaps: r.Gaps}
}

// Missed reports whether a read between two instants may have met a gap.
func (r *Return) Missed(from, until time.Time) bool {
	return slices.ContainsFunc(r.Gaps, func(gap Gap) bool { return from.Before(gap.Until) && until.After(gap.From) })
}
