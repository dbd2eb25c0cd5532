package changes

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/observation"
)

// calm is the time between two reads of a restless source.
const calm = time.Second

// restless knows the sources that were just read and had unchanged content. Some sources are written many times a second, because
// their annotations hold a leader's lock or a heartbeat.
type restless struct {
	clock clock.Clock
	// until is when each of them is to be read again.
	until *cache.Expiring
}

func newRestless(clock clock.Clock) *restless {
	return &restless{clock: clock, until: cache.NewExpiringWithClock(clock)}
}

// note remembers what a read of a source has shown.
func (r *restless) note(key source.Key, result observation.Result) {
	switch result {
	case observation.MetaOnly:
		r.until.Set(key, r.clock.Now().Add(calm), calm)
	case observation.NoChange: // The watch is behind the last read.
	default:
		r.until.Delete(key) // More of the same change may come.
	}
}

// pause is how long the read of a source can wait. It is zero if managedFields show a new write by an owner of the content.
func (r *restless) pause(key source.Key, metadata *metav1.PartialObjectMetadata, record *observation.Record) time.Duration {
	until, found := r.until.Get(key)
	if !found || source.LastWrite(metadata).After(record.LastWrite) {
		return 0
	}
	return max(until.(time.Time).Sub(r.clock.Now()), 0)
}
