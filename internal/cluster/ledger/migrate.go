package ledger

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// migrateGaps reads the record of an emptied Secret from an older release. Such a record kept the digests of the last content through
// each gap. The times between the gaps become stints of that content.
func migrateGaps(old *v1alpha1.SourceRecord, record *sourcerecord.Record) {
	if len(old.Gaps) == 0 {
		return
	}
	record.Emptied = old.Gaps[len(old.Gaps)-1].Until.IsZero()
	record.Previous, _ = versionsBetweenGaps(old.Gaps, old.ContentAt.Time, record.Fingerprint)
	if record.Emptied {
		record.Fingerprint = []byte{}
	}
	for i := range record.Keys {
		if key := &record.Keys[i]; key.Digest != nil {
			if key.Previous, key.ChangedAt = versionsBetweenGaps(old.Gaps, key.ChangedAt, key.Digest); record.Emptied {
				key.Digest = nil
			}
		}
	}
}

// versionsBetweenGaps returns the stints of a value from its arrival on, and the last time at which it came or went.
func versionsBetweenGaps(gaps []v1alpha1.RecordedSpan, since time.Time, digest []byte) (versions sourcerecord.PreviousVersions, last time.Time) {
	for _, gap := range gaps {
		if !since.Before(gap.From.Time) {
			continue
		}
		versions = append(versions, sourcerecord.PreviousVersion{Span: sourcerecord.Span{Since: since, Until: gap.From.Time}, Digest: digest})
		if since = gap.Until.Time; since.IsZero() {
			since = gap.From.Time
		}
	}
	return versions, since
}
