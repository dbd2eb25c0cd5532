package facts

import (
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// unreadFor is how long the first unread version of a source is remembered.
const unreadFor = 10 * time.Second

// Notes are what one gathering leaves for the next, to save requests to the API server. The zero value knows nothing.
type Notes struct {
	workload types.UID
	// revision belongs to the generation for good.
	generation int64
	revision   *rollout.Revision
	// finding is the last judgement of the Pods, made at this version of the workload.
	version string
	finding freshness.Finding
	unread  map[deps.Source]unread
}

// unread is the version of a source that a decision met before KICK had read it.
type unread struct {
	version string
	met     time.Time
}

// awaitsRead reports whether a restart has to wait until a source is read. It waits only for the first unread version that it meets.
// A source that is written all the time would otherwise hold it back for ever.
func (n *Notes) awaitsRead(name deps.Source, shown, recorded string, now time.Time) bool {
	if shown == recorded {
		delete(n.unread, name)
		return false
	}
	if first, found := n.unread[name]; found && now.Sub(first.met).Abs() < unreadFor {
		order, err := resourceversion.CompareResourceVersion(recorded, first.version)
		return err != nil || order < 0
	}
	if n.unread == nil {
		n.unread = map[deps.Source]unread{}
	}
	n.unread[name] = unread{version: shown, met: now}
	return true
}

// NoteStale keeps a finding of stale Pods until the workload changes. A request then waits at a closed gate without listing Pods.
func (g *Gathering) NoteStale(finding freshness.Finding) {
	if len(finding.Lacked) > 0 {
		g.Notes.version, g.Notes.finding = g.Workload.Version(), finding
	}
}

// NoteFresh keeps the finding that the Pods of a complete rollout carry all changes. Under a partition only the template was judged,
// and the template may go back to an older one.
func (g *Gathering) NoteFresh() {
	if state := g.Facts.Evidence.Rollout; state.Complete && !state.Partial {
		g.Notes.version, g.Notes.finding = g.Workload.Version(), freshness.Finding{Asked: g.Facts.Changes}
	}
}

// KnownFresh reports whether the Pods were found to carry all changes before. Pods only ever get fresher.
func (g *Gathering) KnownFresh() bool {
	found := g.Notes.finding
	return len(found.Lacked) == 0 && len(g.Facts.Changes.Without(freshness.Coverage{Changes: found.Asked})) == 0
}
