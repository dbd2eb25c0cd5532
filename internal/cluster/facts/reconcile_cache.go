package facts

import (
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/internal/cluster/source"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// unreadVersionTTL is how long the first unread version of a source is remembered.
const unreadVersionTTL = 10 * time.Second

// ReconcileCache are what one gathering leaves for the next, to save requests to the API server. The zero value knows nothing.
type ReconcileCache struct {
	workload types.UID
	// revision belongs to the generation for good.
	generation int64
	revision   *rollout.Revision
	podList    *cachedPodList
	// checked are the changes that the Pods were found to have, except those that a new leader takes for checked anyway.
	checked freshness.Changes
	unread  map[source.Key]unreadVersion
}

// unreadVersion is the version of a source that a decision met before KICK had read it.
type unreadVersion struct {
	version     string
	firstSeenAt time.Time
}

// awaitsRead reports whether a restart has to wait until a source is read. It waits only for the first unread version that it meets.
// A source that is written all the time would otherwise hold it back for ever.
func (n *ReconcileCache) awaitsRead(name source.Key, current, recorded string, now time.Time) bool {
	if current == recorded {
		delete(n.unread, name)
		return false
	}
	if first, found := n.unread[name]; found && now.Sub(first.firstSeenAt).Abs() < unreadVersionTTL {
		order, err := resourceversion.CompareResourceVersion(recorded, first.version)
		return err != nil || order < 0
	}
	if n.unread == nil {
		n.unread = map[source.Key]unreadVersion{}
	}
	n.unread[name] = unreadVersion{version: current, firstSeenAt: now}
	return true
}
