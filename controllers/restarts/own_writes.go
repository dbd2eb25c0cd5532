package restarts

import (
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// ownWrites tracks this replica's writes of one request. The response to a write and the watch can arrive in either order.
type ownWrites struct {
	// uncached is the request as KICK last wrote it, until the cache shows that version.
	uncached *v1alpha1.KickRequest
	// statusInFlight is true until the response to a status write arrives.
	statusInFlight bool
	// statusVersion is the resourceVersion that the last status write produced, empty if there was no such write or it failed.
	statusVersion string
}

func (w *ownWrites) remember(written *v1alpha1.KickRequest) {
	if w.uncached == nil || !newer(w.uncached, written) {
		w.uncached = written
	}
}

// observe drops the last write once the cache has caught up or the request is deleted.
func (w *ownWrites) observe(seen *v1alpha1.KickRequest, deleted bool) {
	if w.uncached == nil {
		return
	}
	requestDeleted := deleted && w.uncached.UID == seen.UID
	cacheCaughtUp := !deleted && !newer(w.uncached, seen)
	if requestDeleted || cacheCaughtUp {
		w.uncached = nil
	}
}

func (w *ownWrites) beginStatusWrite() { w.statusInFlight = true }

func (w *ownWrites) endStatusWrite(version string) {
	w.statusInFlight = false
	w.statusVersion = version
}

// writtenByOther reports whether somebody else has written a version of the request. During a status write, the answer is false: the
// writer checks the cache when the response arrives.
func (w *ownWrites) writtenByOther(seen *v1alpha1.KickRequest) bool {
	if w.statusInFlight {
		return false
	}
	order, err := resourceversion.CompareResourceVersion(seen.ResourceVersion, w.statusVersion)
	return err != nil || order > 0
}

// newer reports whether a is known to be written after b.
func newer(a, b *v1alpha1.KickRequest) bool {
	order, err := resourceversion.CompareResourceVersion(a.ResourceVersion, b.ResourceVersion)
	return err == nil && order > 0
}
