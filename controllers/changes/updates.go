package changes

import (
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/source"
)

// keepUpdateFor is how long an update may wait for its read. A later read asks the API server for the version before.
const keepUpdateFor = time.Minute

// updates holds the last update that the watch has shown of each source.
type updates struct {
	last *cache.Expiring
}

// update names two versions of a source that have no other version between them.
type update struct{ from, to string }

func newUpdates(clock clock.Clock) updates {
	return updates{last: cache.NewExpiringWithClock(clock)}
}

func (u updates) record(key source.Key, before, after client.Object) {
	if source.IsWatchedUpdate(after) {
		u.last.Set(key, update{before.GetResourceVersion(), after.GetResourceVersion()}, keepUpdateFor)
	}
}

// adjacent reports whether the watch has shown that a source went directly from one version to the other.
func (u updates) adjacent(key source.Key, from, to string) bool {
	last, _ := u.last.Get(key)
	return last == update{from, to}
}
