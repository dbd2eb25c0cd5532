package request

import (
	"fmt"
	"strings"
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
	// shortestPause and longestPause bound the pause between two lists of terminating Pods. The pause doubles each time.
	shortestPause, longestPause = time.Second, time.Minute
	// briefShutdown is how long KICK relies on the status of a workload that counts its terminating Pods.
	briefShutdown = 5 * time.Second
)

// finish ends a request once no terminating or starting Pod may lack the changes. The other Pods carry them already.
func (m *machine) finish(phase v1alpha1.Phase, changes freshness.Changes, message string) Step {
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
	lingering := freshness.Lingering(changes, evidence.Pods)
	if again := m.nextLook(lingering); again.After(m.now) {
		return m.seeOff(phase, fmt.Sprintf("old Pods that are still shutting down: %d", len(lingering)), again)
	}
	if undecided := m.undecided(changes); len(undecided) > 0 {
		return m.seeOff(phase, "waiting for containers that may start on old files, in Pod "+some(undecided), m.now.Add(longestPause))
	}
	message += except(lingering)
	switch {
	case phase == v1alpha1.PhaseNoLongerRequired:
		return m.end(phase, v1alpha1.ReasonAlreadyFresh, message)
	case !evidence.RevisionRead:
		return Step{Need: NeedRevision} // for its name
	default:
		return m.end(phase, v1alpha1.ReasonSucceeded, message)
	}
}

// undecided names the Pods that may yet start on old files. KICK does not wait for Pods on nodes that are down.
func (m *machine) undecided(changes freshness.Changes) []string {
	if m.facts.Stragglers.OnlyDown() {
		return nil
	}
	return freshness.Undecided(changes, m.facts.Evidence)
}

// replacedAt is when the new Pods of a restart had taken over: now, if that is not on record.
func (m *machine) replacedAt() time.Time {
	if on := m.status.CurrentRollout.ReplacedAt; on != nil {
		return on.Time
	}
	return m.now
}

// seeOff waits for Pods that shut down or start.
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

// nextLook is when to list terminating Pods again. It is not later than now if none is worth waiting for.
func (m *machine) nextLook(lingering []freshness.Pod) time.Time {
	since, until := m.now, time.Time{}
	for _, pod := range lingering {
		if pod.LeavesSince.Before(since) {
			since = pod.LeavesSince
		}
		if end := pod.LeavesBy.Add(beyondGrace); end.After(until) {
			until = end
		}
	}
	if again := m.now.Add(min(max(m.now.Sub(since), shortestPause), longestPause)); again.Before(until) {
		return again
	}
	return until
}

// except names the Pods that may or may not still run.
func except(lost []freshness.Pod) string {
	if len(lost) == 0 {
		return ""
	}
	names := make([]string, 0, len(lost))
	for _, pod := range lost {
		names = append(names, pod.Name)
	}
	return ", except for " + strings.Join(names, ", ") + ", whose time to shut down is over: its node does not confirm the end, " +
		"so it may still run with the old content"
}
