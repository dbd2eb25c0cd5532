package facts

import (
	"time"

	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Sighting is what the watch has shown of a workload up to its last version. The zero value knows nothing.
type Sighting struct {
	version  string
	template string
	// unseenAt is the last version at which the workload's controller had not seen the template, empty if the watch showed none. All
	// Pods of the template were created later.
	unseenAt string
	// furthest is how far the rollout of this generation has come, and progressedAt the local time of its last step.
	generation   int64
	furthest     rollout.Progress
	progressedAt time.Time
}

// Next returns the sighting after a watch has shown the workload.
func (s Sighting) Next(w *workload.Workload, now time.Time) Sighting {
	if s.version == w.Version() {
		return s
	}
	next := Sighting{version: w.Version(), template: w.Template()}
	switch {
	case w.Unseen() && (s.template != next.template || s.unseenAt == s.version):
		next.unseenAt = next.version
	case s.template == next.template:
		next.unseenAt = s.unseenAt
	}
	state := w.Rollout()
	next.furthest, next.progressedAt = state.Progress, now
	if !w.Unseen() && !state.Complete && !state.Evicts { // Only then the status counts the steps of a rollout.
		next.generation = w.Generation()
	}
	if next.generation != 0 && next.generation == s.generation {
		if next.furthest = s.furthest.Furthest(state.Progress); next.furthest == s.furthest {
			next.progressedAt = s.progressedAt
		}
	}
	return next
}

// shows reports whether the sighting is of this very version of the workload.
func (s Sighting) shows(w *workload.Workload) bool {
	return s.version != "" && s.version == w.Version()
}

// follows reports whether all Pods of the present template were created after a source had the given version. Dates cannot tell
// that within a second. Versions of different kinds count the writes to one store, unless the cluster splits its storage.
func (s Sighting) follows(version string, w *workload.Workload) bool {
	if s.unseenAt == "" || s.template != w.Template() {
		return false
	}
	order, err := resourceversion.CompareResourceVersion(version, s.unseenAt)
	return err == nil && order < 0
}
