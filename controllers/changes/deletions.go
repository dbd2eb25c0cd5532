package changes

import (
	"time"

	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/sourcerecord"
)

// keepDeletionFor is how long KICK remembers when a source was deleted. A source that returns later costs its optional consumers a restart.
const keepDeletionFor = time.Hour

// deletions holds the last deletion that the watch has shown of each source. The API server keeps no timestamp of a deletion.
type deletions struct {
	last *cache.Expiring
}

func newDeletions(clock clock.Clock) deletions {
	return deletions{last: cache.NewExpiringWithClock(clock)}
}

func (d deletions) record(key source.Key, deleted client.Object, now time.Time) {
	deletion := sourcerecord.Deletion{
		At: now, ResourceVersion: deleted.GetResourceVersion(),
		CreatedAt: deleted.GetCreationTimestamp().Time, LastWrite: source.LastWrite(deleted),
	}
	d.last.Set(key, deletion, keepDeletionFor)
}

func (d deletions) forget(key source.Key) { d.last.Delete(key) }

// of returns the last deletion of a source, and the zero value for none.
func (d deletions) of(key source.Key) sourcerecord.Deletion {
	last, _ := d.last.Get(key)
	deletion, _ := last.(sourcerecord.Deletion)
	return deletion
}
