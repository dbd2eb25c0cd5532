package request

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/freshness"
)

// People revoke old credentials when KICK says that every Pod carries a change. A Pod that shuts down still runs, so a request waits
// for it.

const (
	// beyondGrace is how long KICK waits for a Pod after its grace period. The node of such a Pod usually does not answer.
	beyondGrace = time.Minute
	// secondLook is the pause after the first list of terminating Pods. Most are gone by then, and need no watch.
	secondLook = time.Second
	// briefShutdown is how long KICK relies on the status of a workload that counts its terminating Pods.
	briefShutdown = 5 * time.Second
)

// finish ends a request once no terminating Pod may lack the changes. The other Pods carry them already.
func (m *machine) finish(phase v1alpha1.Phase, changes freshness.Changes, ending ending) Step {
	evidence := &m.facts.Evidence
	switch {
	case evidence.PodsRead && !evidence.PodsLate:
	case evidence.Rollout.Alone:
	case len(changes.After(evidence.NoneOlder)) == 0: // The workload never had a Pod without the changes.
	case evidence.Rollout.Leaving && phase == v1alpha1.PhaseSucceeded && m.now.Before(m.replacedAt().Add(briefShutdown)):
		// Most old Pods are gone in a moment, and the status of the workload will show it.
		return m.seeOff(phase, "the new Pods have taken over, and old ones are shutting down", m.replacedAt().Add(briefShutdown))
	default:
		return Step{Need: NeedPods}
	}
	lingering := freshness.Lingering(changes, *evidence)
	if last := m.lastToLeave(lingering); last != nil {
		step := m.seeOff(phase, fmt.Sprintf("old Pods that are still shutting down: %d", len(lingering)), m.now.Add(secondLook))
		if m.now.Sub(last.LeavesSince) > 2*secondLook { // The date of a deletion has whole seconds.
			step.Departing, step.RecheckAt = last.Name, last.LeavesBy.Add(beyondGrace)
		}
		return step
	}
	reason := v1alpha1.ReasonAlreadyFresh
	if phase == v1alpha1.PhaseSucceeded {
		if reason = v1alpha1.ReasonSucceeded; !evidence.RevisionRead {
			return Step{Need: NeedRevision} // for its name
		}
	}
	step := m.end(phase, reason, m.sentence(ending, lingering))
	step.Caveat = Caveat(m.facts.Reborn)
	return step
}

// replacedAt is when the new Pods of a restart had taken over: now, if that is not on record.
func (m *machine) replacedAt() time.Time {
	if on := m.status.CurrentRollout.ReplacedAt; on != nil {
		return on.Time
	}
	return m.now
}

// seeOff waits for Pods that shut down.
func (m *machine) seeOff(phase v1alpha1.Phase, message string, again time.Time) Step {
	var step Step
	switch {
	case phase == v1alpha1.PhaseNoLongerRequired:
		step = m.waitWith(v1alpha1.PhaseWaitingForRollout, v1alpha1.ReasonRolloutInProgress, message)
	case m.facts.Evidence.Rollout.Manual:
		step = m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonAwaitingManualReplacement, message)
	default:
		at := metav1.NewMicroTime(m.replacedAt())
		m.status.CurrentRollout.ReplacedAt = &at
		step = m.wait(v1alpha1.PhaseExecuting, v1alpha1.ReasonRollingOut, message)
	}
	step.RecheckAt = again
	return step
}

// lastToLeave returns the terminating Pod with the most time left, nil if no Pod is worth waiting for.
func (m *machine) lastToLeave(lingering []freshness.Pod) (last *freshness.Pod) {
	for i := range lingering {
		if pod := &lingering[i]; m.now.Before(pod.LeavesBy.Add(beyondGrace)) && (last == nil || pod.LeavesBy.After(last.LeavesBy)) {
			last = pod
		}
	}
	return last
}
