package changes

import (
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"

	"github.com/kick-dev/kick/internal/cluster/source"
)

// keepUpdateFor is long enough for the read that an update causes. A later read only costs a restart.
const keepUpdateFor = time.Minute

// lastUpdates holds the last update that the watch has shown of each source. A read finds only the newest content, and the watch tells
// whether there was a version between two reads.
type lastUpdates struct {
	updates *cache.Expiring
}

// update holds the resource versions before and after a write.
type update struct{ before, after string }

func newLastUpdates(clock clock.Clock) lastUpdates {
	return lastUpdates{updates: cache.NewExpiringWithClock(clock)}
}

func (l lastUpdates) record(key source.Key, last update) { l.updates.Set(key, last, keepUpdateFor) }

// versionBefore returns the version that a source had just before the given one, empty if that is not known.
func (l lastUpdates) versionBefore(key source.Key, version string) string {
	if last, found := l.updates.Get(key); found && last.(update).after == version {
		return last.(update).before
	}
	return ""
}
