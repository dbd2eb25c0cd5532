package sourcerecord

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/internal/core/timeutil"
)

// AssumeReadAfter is the time after which a running KICK is assumed to have read a write that changed no timestamp of content.
const AssumeReadAfter = 15 * time.Second

// ReadStatus says whether KICK has read a write.
type ReadStatus int

// The answers of CheckRead.
const (
	// NeverRead: the source has no record.
	NeverRead ReadStatus = iota
	// WriteRead: the record is of this write or a later one.
	WriteRead
	// NotWatched: the record is older, and stays so, because KICK does not run or does not follow the source.
	NotWatched
	// NotRecorded: an owner of content has written the source since the record. KICK has to record that write.
	NotRecorded
	// MayBeUnread: the write may have removed a key, and KICK may need up to AssumeReadAfter to record that.
	MayBeUnread
	// AssumedRead: KICK has had the time to record a removed key, so the write only concerned metadata.
	AssumedRead
)

// Read reports whether the record holds every change up to the write.
func (s ReadStatus) Read() bool { return s == WriteRead || s == AssumedRead }

// SourceVersion is a version of a source.
type SourceVersion struct {
	ResourceVersion string
	// LastWrite is the last write by a field manager that owns content.
	LastWrite time.Time
}

// ReadInput is what CheckRead looks at.
type ReadInput struct {
	// Current is the version that the source has. Recorded is the version in the ledger, the zero value for none.
	Current, Recorded SourceVersion
	// Awaited is the resourceVersion of the write in question, if that is not the current version.
	Awaited string
	// WrittenBy is a time at which the write had happened.
	WrittenBy time.Time
	// LaterWritesIgnored is true if only the writes up to WrittenBy count, although Current may be a later version.
	LaterWritesIgnored bool
	// Watched is true if KICK runs and follows the source. ReadySince is when KICK last became ready, zero if unknown.
	Watched    bool
	ReadySince time.Time
	Now        time.Time
}

// CheckRead answers whether KICK has read a write, for explain, scan and wait. KICK records each write by an owner of content and each
// removal of a key. It does not record the labels and annotations of other field managers, so a record may keep an older version for
// good, and only time tells such a write from a removal.
func CheckRead(in ReadInput) ReadStatus {
	if in.Recorded.ResourceVersion == "" {
		return NeverRead
	}
	contentIsNewer := in.Current.LastWrite.After(in.Recorded.LastWrite)
	// A ledger that was restored from a backup has the versions of another cluster, and these prove nothing.
	fromAnotherCluster := contentIsNewer && !atLeast(in.Current.ResourceVersion, in.Recorded.ResourceVersion)
	switch {
	case atLeast(in.Recorded.ResourceVersion, cmp.Or(in.Awaited, in.Current.ResourceVersion)) && !fromAnotherCluster:
		return WriteRead
	case !in.Watched:
		return NotWatched
	case in.LaterWritesIgnored && in.Recorded.LastWrite.After(in.WrittenBy):
		return WriteRead
	case contentIsNewer:
		return NotRecorded
	case in.Now.Before(timeutil.Latest(in.WrittenBy, in.ReadySince).Add(AssumeReadAfter)):
		return MayBeUnread
	default:
		return AssumedRead
	}
}

func atLeast(version, other string) bool {
	order, err := resourceversion.CompareResourceVersion(version, other)
	return err == nil && order >= 0
}

// IsOlder reports whether a resourceVersion comes before another. It is false if one of them is malformed.
func IsOlder(version, other string) bool {
	order, err := resourceversion.CompareResourceVersion(version, other)
	return err == nil && order < 0
}
