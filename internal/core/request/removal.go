package request

import (
	"fmt"
	"time"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// maxAttempts is how often a stamp that somebody removes is issued again.
const maxAttempts = 3

// removalPause is the pause before a removed stamp is issued again for the first time; it triples each time.
const removalPause = 10 * time.Second

// resume judges a restart again after somebody removed its stamp. The pause before grows with each attempt; the last attempt fails
// without a pause.
func (m *machine) resume() Step {
	if m.rolledBack() {
		return m.concede()
	}
	current := m.status.CurrentRollout
	current.Issued = true // The stamp may have gone before any pass saw it, and a successor has to know.
	pause := removalPause
	for range current.Attempts {
		pause *= 3
	}
	if next := current.StartedAt.Add(pause); current.Attempts < maxAttempts && m.now.Before(next) {
		step := m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonStamping,
			fmt.Sprintf("the annotation %s was removed from the Pod template; %s; it is written again if Pods are still stale",
				v1alpha1.RestartedAtAnnotation, m.remover()))
		step.RecheckAt = next
		return step
	}
	return m.advance()
}

// rolledBack reports whether a person, not a tool, took the restart back during its rollout. Only time tells them apart: tools act
// within moments, people after they have seen new Pods fail. A newer change gets a restart of its own.
func (m *machine) rolledBack() bool {
	current := m.status.CurrentRollout
	late := !m.now.Before(current.StartedAt.Add(quickRollout))
	underWay := m.lastReason() == v1alpha1.ReasonRollingOut && current.ReplacedAt == nil || m.lastReason() == v1alpha1.ReasonPaused
	return m.standing == removed && late && underWay && len(Uncovered(&m.status, m.facts.Changes)) == 0
}

// concede ends a restart that a person rolled back. That decision stands until the next change.
func (m *machine) concede() Step {
	switch evidence := m.facts.Evidence; {
	case !evidence.RevisionRead:
		return Step{Need: NeedRevision}
	case evidence.Revision == nil && evidence.Rollout.Paused:
		return m.advance() // A new template, which has no revision before the Deployment is resumed.
	case evidence.Revision == nil:
		// The workload controller has yet to see the template, which may be a new one instead.
		return m.rollOut()
	}
	switch judge(m.facts.Changes, m.facts.Evidence).Outcome {
	case freshness.NeedsRevision:
		return Step{Need: NeedRevision}
	case freshness.NeedsPods:
		return Step{Need: NeedPods}
	case freshness.Stale:
		return m.end(v1alpha1.PhaseFailed, v1alpha1.ReasonRolledBack, fmt.Sprintf(
			"the restart was rolled back before it was complete, and some Pods run without the change; the next change restarts the "+
				"workload, and so does kubectl kick restart; %s: if that is a tool, exclude the annotation %s from what it resets",
			m.remover(), v1alpha1.RestartedAtAnnotation))
	default:
		return m.advance()
	}
}

// takeBack returns to a removed stamp that is back on the template before KICK has written its replacement.
func (m *machine) takeBack() {
	current := m.status.CurrentRollout
	again := m.status.Phase == v1alpha1.PhaseExecuting && m.standing.unwritten() && current.Attempts > 0
	if again && m.facts.Stamp != "" && m.facts.Stamp == m.facts.Issued {
		current.Stamp, current.Issued, m.standing = m.facts.Stamp, true, onTemplate
	}
}

// repeats counts how often a restart for the same changes was issued before and its stamp removed.
func (m *machine) repeats(due *v1alpha1.Rollout) int32 {
	current := m.status.CurrentRollout
	switch {
	case m.standing == undecided || m.standing == onTemplate || !sameCovers(current, due):
		return 0
	case m.standing.unwritten():
		return current.Attempts
	default:
		return current.Attempts + 1
	}
}

// remover names the likely remover of the stamp. managedFields do not show who removed a field, only who has set fields since.
func (m *machine) remover() string {
	since := likeliest(m.facts.Writes, timeOf(m.status.CurrentRollout.Stamp).Truncate(time.Second))
	if since != "" {
		return "the workload has been written since by " + since
	}
	const unknown = "the API server does not tell who has written the workload since"
	if before := likeliest(m.facts.Writes, time.Time{}); before != "" {
		return unknown + ", and before that it was " + before
	}
	return unknown
}

// likeliest returns the last field manager after an instant, empty for none. It prefers managers of the Pod template.
func likeliest(writes []rollout.Write, after time.Time) string {
	var last rollout.Write
	for _, write := range writes {
		likelier := write.Template && !last.Template || write.Template == last.Template && write.At.After(last.At)
		if !write.At.Before(after) && likelier {
			last = write
		}
	}
	return last.Manager
}
