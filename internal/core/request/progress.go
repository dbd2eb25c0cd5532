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

// A long rollout is not a failed rollout: a DaemonSet takes longer in a larger cluster. KICK waits while a rollout makes progress.
// The rollout is stuck after a whole deadline without progress.

const (
	// stillness is the time without progress after which KICK looks for the cause.
	stillness = time.Minute
	// glimpse is how long KICK watches an unknown rollout before calling it stuck. The rollout may have just begun.
	glimpse = 10 * time.Second
)

// pace is the judgement of an incomplete rollout.
type pace struct {
	// need is the missing evidence, if any.
	need Need
	// stuck is true after a whole deadline without progress.
	stuck bool
	// again is when to look again.
	again time.Time
}

// paceSince judges the present rollout. If no progress is on record, first estimates the time of the last progress.
func (m *machine) paceSince(first func() (time.Time, Need)) pace {
	evidence, deadline := &m.facts.Evidence, m.facts.Scope.RolloutDeadline()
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
		return pace{again: m.now.Add(deadline / 2)} // Well before the deadline, which begins anew when this Pod is gone.
	}
	if leaveBy.After(moved) { // The Pod takes this date along when it goes.
		moved, m.status.Progress.MadeAt = leaveBy, metav1.NewMicroTime(leaveBy)
	}
	if !m.facts.Obstacle.Asked {
		return pace{need: NeedObstacle}
	}
	again, end := m.now.Add(deadline/3), m.latest(moved).Add(deadline) // What stands in the way may change.
	if end.Before(again) {
		again = end
	}
	return pace{stuck: !m.now.Before(end), again: again}
}

// lastStep returns the time of the last progress.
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
	at := m.progressedAt(known.MadeAt.Time)
	m.step(at, present)
	return at, NeedNothing
}

// progressedAt dates a step that was made after an instant and is not on record. A look may come long after the step.
func (m *machine) progressedAt(after time.Time) time.Time {
	if m.facts.ProgressedAt.IsZero() {
		return m.now
	}
	return m.latest(after, m.facts.ProgressedAt)
}

// step records progress. A Pod that is lost or unready and then comes back is no progress. To save writes, progress that leaves the message
// unchanged is recorded only after a quarter of the deadline.
func (m *machine) step(at time.Time, present rollout.Progress) {
	if known := m.status.Progress; known != nil {
		if m.told() && m.now.Before(known.MadeAt.Add(m.facts.Scope.RolloutDeadline()/4)) {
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

// ownSince dates the last step of KICK's own restart.
func (m *machine) ownSince() (time.Time, Need) {
	began := m.latest(m.status.CurrentRollout.StartedAt.Time, m.facts.Evidence.Revision.CreatedAt)
	if m.facts.Evidence.Rollout.Progress.Replaced > 0 {
		return m.progressedAt(began), NeedNothing
	}
	return began, NeedNothing
}

// otherSince estimates the last step of somebody else's rollout at first sight. That rollout may have been stuck for days.
func (m *machine) otherSince() (time.Time, Need) {
	evidence, stragglers, deadline := &m.facts.Evidence, m.facts.Stragglers, m.facts.Scope.RolloutDeadline()
	switch {
	case m.lastReason() == v1alpha1.ReasonPaused:
		return m.now, NeedNothing // It has just been resumed.
	case stragglers == nil:
		return time.Time{}, NeedStragglers
	}
	watched := m.now.Add(min(glimpse, deadline/2) - deadline)
	return m.latest(evidence.CreatedAt, evidence.Revision.CreatedAt, stragglers.MovedAt, watched), NeedNothing
}

// awaited describes the progress of the rollout and its known obstacles.
func (m *machine) awaited() string {
	said := []string{m.facts.Evidence.Rollout.Message}
	if stragglers := m.facts.Stragglers; stragglers != nil && stragglers.Unseen != "" {
		said = append(said, "whether their nodes are ready is not known: "+stragglers.Unseen)
	} else if stragglers != nil && len(stragglers.Down) > 0 {
		said = append(said, "not ready: "+some(stragglers.Down))
	}
	if obstacle := m.facts.Obstacle.Text; obstacle != "" {
		said = append(said, obstacle)
	}
	return strings.Join(said, "; ")
}

// maxNames is how many nodes or Pods a message names.
const maxNames = 3

func some(names []string) string {
	shown := strings.Join(names[:min(len(names), maxNames)], ", ")
	if more := len(names) - maxNames; more > 0 {
		return fmt.Sprintf("%s and %d more", shown, more)
	}
	return shown
}

// told reports whether the stored message shows the present progress.
func (m *machine) told() bool {
	ready := meta.FindStatusCondition(m.status.Conditions, v1alpha1.ConditionReady)
	return ready != nil && strings.HasPrefix(ready.Message, cut(m.facts.Evidence.Rollout.Message, maxMessage))
}
