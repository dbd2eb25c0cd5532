package assess

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/stored"
)

// rolledOut assesses a complete rollout.
func rolledOut(s *subject, ending Ending) Assessment {
	if stale := s.undelivered(s.Changes); len(stale) > 0 {
		return needsRestart(s.is(Stale), stale)
	}
	return upToDate(s, s.Changes, ending)
}

// unlessFresh is for a rollout that may never complete. The request does not wait for it if the Pods have all changes already.
func unlessFresh(s *subject, waiting Situation) Assessment {
	switch stale := s.results.Of(s.Changes).NotInPods(); {
	case len(stale) == 0:
		return upToDate(s, s.Changes, NoRestartNeeded)
	case waiting == Paused:
		return withCertificate(s.is(waiting), stale)
	default:
		return s.is(waiting)
	}
}

// needsRestart adds the restart that delivers some changes.
func needsRestart(a Assessment, stale freshness.Lines) Assessment {
	s := a.subject
	a.Due = Due{Brings: stale.Changes(), Urgent: stale.Any(failing), Health: healthOf(s)}
	if len(stored.Wish(a.Manual).Without(freshness.Coverage{Changes: a.Brings})) > 0 {
		a.Manual = nil // The Pods are younger than the manual restart. A restart for other changes must not use its override.
	}
	return withCertificate(a, stale)
}

func failing(pod freshness.Reading) bool { return pod.Failing }

const (
	// BeyondGrace is how long KICK waits for a Pod after its grace period. The node of such a Pod usually does not answer.
	BeyondGrace = time.Minute
	// secondLook is the pause after the first list of terminating Pods. Most are gone by then, and need no watch.
	secondLook = time.Second
)

// Leaving describes the old Pods that are terminating. People revoke credentials when a request ends, so it waits for these Pods.
type Leaving struct {
	Pods []string
	// Slowest names the Pod whose end is worth a watch, empty for none.
	Slowest string
}

// upToDate assesses a workload whose Pods have the changes, except perhaps for terminating Pods.
func upToDate(s *subject, changes freshness.Changes, ending Ending) Assessment {
	a := withLeftovers(s.is(Fresh), changes, ending)
	switch {
	case len(a.Leaving.Pods) > 0:
		a.Situation = Draining
	case s.Soak.Pending():
		a.Situation = Soaking
	default:
		a.Checked = checkedForGood(s)
	}
	return a
}

// checkedForGood returns the changes of an up-to-date workload that no later Pod can lack. Under a partition the template may go back
// to that of older Pods.
func checkedForGood(s *subject) freshness.Changes {
	if !s.Rollout.Complete || s.Rollout.Partial {
		return nil
	}
	return s.Changes
}

// withLeftovers adds the Pods that the request has to wait for, and those that KICK cannot verify.
func withLeftovers(a Assessment, changes freshness.Changes, ending Ending) Assessment {
	s := a.subject
	lines := s.results.Of(changes)
	a.Ending, a.Except = ending, Exceptions{
		Reborn: s.facts.Reborn, SilentNodes: s.silentNodes, Unready: s.unready, Unreadable: s.facts.Unreadable,
		Doubts:    slices.Concat(csi.Doubts(s.facts.Mounts), templateDoubts(s), referencedDoubts(s)),
		Partition: s.Rollout.Partial && len(lines.NotInPods()) > 0,
	}
	terminating := lines.Terminating()
	if len(terminating) == 0 {
		return a
	}
	var names []string
	for _, pod := range terminating {
		names = append(names, pod.Name)
	}
	switch last := slices.MaxFunc(terminating, func(a, b *freshness.Pod) int { return a.LeavesBy.Compare(b.LeavesBy) }); {
	case !s.now.Before(last.LeavesBy.Add(BeyondGrace)):
		a.Except.Overdue = names
	case s.now.Sub(last.LeavesSince) > 2*secondLook: // The timestamp of a deletion has whole seconds.
		a.Leaving, a.LookAt = Leaving{Pods: names, Slowest: last.Name}, last.LeavesBy.Add(BeyondGrace)
	default:
		a.Leaving, a.LookAt = Leaving{Pods: names}, s.now.Add(secondLook)
	}
	return a
}
