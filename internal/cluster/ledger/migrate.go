package ledger

import (
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// migrateGaps reads the record of an emptied Secret from an older release. Such a record kept the digests of the last content through each
// gap, which is a period in which the Secret was empty. The periods between the gaps become previous versions of that content.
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
			key.Previous, key.ChangedAt = versionsBetweenGaps(old.Gaps, key.ChangedAt, key.Digest)
			if record.Emptied {
				key.Digest = nil
			}
		}
	}
}

// versionsBetweenGaps returns the periods of a value that was written at since, and the last time at which the value was written or
// removed.
func versionsBetweenGaps(
	gaps []v1alpha1.RecordedSpan, since time.Time, digest []byte,
) (versions sourcerecord.PreviousVersions, last time.Time) {
	for _, gap := range gaps {
		if !since.Before(gap.From.Time) {
			continue
		}
		period := sourcerecord.Span{Since: since, Until: gap.From.Time}
		versions = append(versions, sourcerecord.PreviousVersion{Span: period, Digest: digest})
		since = gap.Until.Time
		if since.IsZero() {
			since = gap.From.Time
		}
	}
	return versions, since
}
