package changes

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// minReadInterval is the time between two reads of a source that is written without a change of content.
const minReadInterval = time.Second

// readThrottle knows the sources that were just read and had unchanged content. Some sources are written many times a second, because
// their annotations hold a leader's lock or a heartbeat.
type readThrottle struct {
	clock clock.Clock
	// nextRead is when each of these sources may be read again.
	nextRead *cache.Expiring
}

func newReadThrottle(clock clock.Clock) *readThrottle {
	return &readThrottle{clock: clock, nextRead: cache.NewExpiringWithClock(clock)}
}

// record remembers what a read of a source has shown.
func (r *readThrottle) record(key source.Key, result sourcerecord.Result) {
	switch result {
	case sourcerecord.MetaOnly:
		r.nextRead.Set(key, r.clock.Now().Add(minReadInterval), minReadInterval)
	case sourcerecord.NoChange: // The watch is behind the last read.
	default:
		r.nextRead.Delete(key) // More of the same change may come.
	}
}

// delay is how long the read of a source can wait. It is zero if managedFields show a new write by an owner of the content.
func (r *readThrottle) delay(key source.Key, metadata *metav1.PartialObjectMetadata, record *sourcerecord.Record) time.Duration {
	until, found := r.nextRead.Get(key)
	if !found || source.LastWrite(metadata).After(record.LastWrite) {
		return 0
	}
	return max(until.(time.Time).Sub(r.clock.Now()), 0)
}
