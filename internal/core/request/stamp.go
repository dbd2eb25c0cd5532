package request

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/gate"
)

// restart asks the gate and decides a new stamp. It is the only way to a stamp.
func (m *machine) restart(verdict freshness.Verdict) Step {
	m.dropWish(verdict.Stale)
	if instead, granted := m.permission(verdict); !granted {
		return instead
	}
	switch {
	case m.facts.Evidence.Rollout.Paused:
		return m.waitForResume()
	case len(m.facts.Unread) > 0 || m.facts.Unobserved:
		return m.waitForReads()
	case !m.facts.Live:
		return Step{Need: NeedLive}
	case !m.facts.Room.Asked:
		return Step{Need: NeedRoom}
	case verdict.Recalled:
		return Step{Need: NeedPods}
	}
	due := m.due()
	if m.status.Phase == v1alpha1.PhaseExecuting && m.standing == decided && sameCovers(m.status.CurrentRollout, due) {
		return m.retry() // The same stamp again, so that a repeated step cannot make two revisions.
	}
	if due.Attempts = m.repeats(due); due.Attempts > maxAttempts {
		return m.end(v1alpha1.PhaseFailed, v1alpha1.ReasonStampRemoved, fmt.Sprintf(
			"the annotation %s was removed from the Pod template %d times; %s; exclude it from what that tool compares or resets",
			v1alpha1.RestartedAtAnnotation, due.Attempts, m.remover()))
	}
	m.setCauses(verdict.Stale)
	m.status.CurrentRollout = due
	step := m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonStamping, "the restart is decided and being written to the Pod template")
	step.Stamp = m.status.CurrentRollout.Stamp
	return step
}

// readPause is the longest pause while a restart waits for a source to be read.
const readPause = time.Second

// waitForReads holds a restart until all sources are read. Another source may have changed too, or lack a key that new Pods need.
func (m *machine) waitForReads() Step {
	unread := cmp.Or(strings.Join(m.facts.Unread, ", "), "new sources")
	step := m.waitWith(v1alpha1.PhasePending, v1alpha1.ReasonProgressing, "reading "+unread)
	step.RecheckAt = m.now.Add(readPause)
	return step
}

// due is the rollout that a restart decided now would begin.
func (m *machine) due() *v1alpha1.Rollout {
	due := &v1alpha1.Rollout{Stamp: m.newStamp(), StartedAt: metav1.NewMicroTime(m.now), Manual: m.asked()}
	switch {
	case m.status.Phase.Waiting() && hasWaited(&m.status):
		due.WaitedFor = m.lastReason()
	case m.standing.unwritten():
		due.WaitedFor = m.status.CurrentRollout.WaitedFor
	}
	cover(due, m.facts.Changes)
	place := m.canaries()
	due.Streak, due.Canary = m.streak(), place.Role()
	return due
}

// streak counts the restarts in a row, for a restart decided now. A restart that replaces an unwritten one inherits its streak.
func (m *machine) streak() int32 {
	last := m.lastRestart()
	switch {
	case m.standing.unwritten():
		return m.status.CurrentRollout.Streak
	case m.asked() || len(Uncovered(&m.status, m.facts.Changes)) == 0:
		return last.FollowedAt(m.now).Streak
	default:
		return last.NextStreak(m.facts.Scope.MinInterval(), m.firstChange(last))
	}
}

// firstChange is when the first change after a restart came. The ledger cannot tell, since it dates only the last change of each
// source.
func (m *machine) firstChange(last gate.Restart) time.Time {
	if since := m.since(); since.After(last.At) {
		return since
	}
	return last.At
}

// retry writes the decided stamp, unless the API server has just refused it.
func (m *machine) retry() Step {
	stamp := m.status.CurrentRollout.Stamp
	if denial := m.facts.Denied; denial.Stamp == stamp && m.now.Before(denial.Until) {
		step := m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRestartDenied, denial.Message)
		step.RecheckAt = denial.Until
		return step
	}
	return Step{Status: m.status, Stamp: stamp}
}

// newStamp is the present time. It differs from the stamp on the template, since an equal value would roll nothing.
func (m *machine) newStamp() string {
	stamp := m.now.UTC().Format(time.RFC3339Nano)
	if stamp == m.facts.Stamp {
		stamp = m.now.UTC().Add(time.Nanosecond).Format(time.RFC3339Nano)
	}
	return stamp
}

// decidedSinceOpening reports whether the restart on record was decided after the request last opened.
func (m *machine) decidedSinceOpening() bool {
	since := m.status.OpenSince()
	return !since.IsZero() && !timeOf(m.status.CurrentRollout.Stamp).Before(since)
}

func sameCovers(a, b *v1alpha1.Rollout) bool {
	return equality.Semantic.DeepEqual(a.Covers, b.Covers) && equality.Semantic.DeepEqual(a.CoversThrough, b.CoversThrough)
}
