package sourcerecord

import (
	"cmp"
	"time"

	"k8s.io/apimachinery/pkg/util/resourceversion"
)

// Known limit: after the fingerprint key is replaced, KICK cannot compare the content of a source until it has read the source again. If
// the tool that writes the values changes a label before that read, the write counts as a change.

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
	// NotRecorded: the record is older, and KICK has yet to store the write.
	NotRecorded
)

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
	// Watched is true if KICK runs and follows the source.
	Watched bool
}

// CheckRead answers whether KICK has read a write, for the plugin. Only the versions can tell: a write may change content without updating
// a timestamp, and KICK's watch may lag by any time.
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
	default:
		return NotRecorded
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
