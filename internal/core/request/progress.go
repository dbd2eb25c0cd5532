package request

import (
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// How long a rollout takes says little about it: that of a DaemonSet grows with the cluster. One that comes further is waited for, and one
// that has not done so for the whole deadline is stuck.

const (
	// stillness is after what time without progress it is looked at what a rollout waits for.
	stillness = time.Minute
	// glimpse is for how long a rollout is watched that was not seen before: it may have begun a moment ago.
	glimpse = 10 * time.Second
)

// pace is what is known of a rollout that is not complete.
type pace struct {
	// need is what has to be known first.
	need Need
	// stuck is true where it has made no progress for the whole deadline.
	stuck bool
	// again is when to look again.
	again time.Time
}

// paceSince judges the pace of the present rollout, where first is the time of its last step as far as that is known without a record.
func (m *machine) paceSince(first func() (time.Time, Need)) pace {
	evidence, deadline := &m.facts.Evidence, m.rolloutDeadline()
	switch {
	case !evidence.RevisionRead:
		return pace{need: NeedRevision}
	case evidence.Revision == nil:
		return pace{again: m.now.Add(clockGlance)} // The workload controller has yet to see the template: the rollout has not even begun.
	}
	moved, need := m.lastStep(first)
	if need != NeedNothing {
		return pace{need: need}
	}
	if still := moved.Add(min(stillness, deadline/2)); m.now.Before(still) {
		return pace{again: still}
	}
	if m.facts.Stragglers == nil {
		return pace{need: NeedStragglers}
	}
	if known, ready := m.status.Progress, m.facts.Stragglers.Ready; ready > known.Available {
		moved = m.latest(moved, m.facts.Stragglers.MovedAt)
		known.Available, known.MadeAt = ready, metav1.NewMicroTime(moved)
	}
	leaveBy := m.facts.Stragglers.LeaveBy
	if m.now.Before(leaveBy) {
		m.step(m.now, evidence.Rollout.Progress)
		return pace{again: m.now.Add(deadline / 2)} // Before the time is over that the next Pod has when this one is gone.
	}
	if !m.facts.Obstacle.Asked {
		return pace{need: NeedObstacle}
	}
	again, end := m.now.Add(deadline/3), m.latest(moved, leaveBy).Add(deadline) // What stands in the way may change.
	if end.Before(again) {
		again = end
	}
	return pace{stuck: !m.now.Before(end), again: again}
}

// lastStep is when the present rollout last came further.
func (m *machine) lastStep(first func() (time.Time, Need)) (time.Time, Need) {
	present, known := m.facts.Evidence.Rollout.Progress, m.status.Progress
	if known == nil || known.Revision != m.facts.Evidence.Revision.Name {
		at, need := first()
		if need == NeedNothing {
			m.status.Progress = nil
			m.step(at, present)
		}
		return at, need
	}
	if !present.Beyond(countsOf(known)) {
		return known.MadeAt.Time, NeedNothing
	}
	m.step(m.now, present)
	return m.now, NeedNothing
}

// step records progress. A Pod that is lost or unready and then comes back is no progress. To save writes, progress that leaves the message
// unchanged is recorded only after a quarter of the deadline.
func (m *machine) step(at time.Time, present rollout.Progress) {
	if known := m.status.Progress; known != nil {
		if m.told() && at.Before(known.MadeAt.Add(m.rolloutDeadline()/4)) {
			return
		}
		present = present.Furthest(countsOf(known))
	}
	m.status.Progress = &v1alpha1.Progress{
		Revision: m.facts.Evidence.Revision.Name, MadeAt: metav1.NewMicroTime(at),
		Replaced: present.Replaced, Available: present.Available, Remaining: present.Remaining,
	}
}

func countsOf(known *v1alpha1.Progress) rollout.Progress {
	return rollout.Progress{Replaced: known.Replaced, Available: known.Available, Remaining: known.Remaining}
}

// ownSince is when a restart came further that no record is of yet. One that has done anything since it was stamped has done so of late.
func (m *machine) ownSince() (time.Time, Need) {
	if m.facts.Evidence.Rollout.Progress.Replaced > 0 {
		return m.now, NeedNothing
	}
	return m.latest(m.status.CurrentRollout.StartedAt.Time, m.facts.Evidence.Revision.CreatedAt), NeedNothing
}

// otherSince is the same for a rollout of somebody else that is seen for the first time. It may have been stuck for days.
func (m *machine) otherSince() (time.Time, Need) {
	evidence, stragglers, deadline := &m.facts.Evidence, m.facts.Stragglers, m.rolloutDeadline()
	switch {
	case m.lastReason() == v1alpha1.ReasonPaused:
		return m.now, NeedNothing // It has just been resumed.
	case stragglers == nil:
		return time.Time{}, NeedStragglers
	}
	watched := m.now.Add(min(glimpse, deadline/2) - deadline)
	return m.latest(evidence.CreatedAt, evidence.Revision.CreatedAt, stragglers.MovedAt, watched), NeedNothing
}

// awaited says how far the rollout is and what stands in its way, as far as that was looked for.
func (m *machine) awaited() string {
	said := []string{m.facts.Evidence.Rollout.Message}
	if stragglers := m.facts.Stragglers; stragglers != nil && stragglers.Unseen != "" {
		said = append(said, "whether their nodes are ready is not known: "+stragglers.Unseen)
	} else if stragglers != nil && len(stragglers.Down) > 0 {
		said = append(said, "not ready: "+nodes(stragglers.Down))
	}
	if obstacle := m.facts.Obstacle.Text; obstacle != "" {
		said = append(said, obstacle)
	}
	return strings.Join(said, "; ")
}

// which says of which Pods it is told that they carry a change, empty for all. On a node that does not answer an old one may still run.
func (m *machine) which() string {
	var which string
	if m.facts.Evidence.Rollout.Partial {
		which = " above the partition"
	}
	if stragglers := m.facts.Stragglers; stragglers != nil && stragglers.OnlyDown() {
		which += " except on nodes that are not ready (" + nodes(stragglers.Down) + ")"
	}
	return which
}

// maxNodes is how many nodes a message names.
const maxNodes = 3

func nodes(names []string) string {
	shown := strings.Join(names[:min(len(names), maxNodes)], ", ")
	if more := len(names) - maxNodes; more > 0 {
		return fmt.Sprintf("%s and %d more", shown, more)
	}
	return shown
}

// told tells whether the stored status says how far the rollout is.
func (m *machine) told() bool {
	ready := meta.FindStatusCondition(m.status.Conditions, v1alpha1.ConditionReady)
	return ready != nil && strings.HasPrefix(ready.Message, cut(m.facts.Evidence.Rollout.Message, maxMessage))
}
