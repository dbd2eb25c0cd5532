package assess

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/csi"
	"github.com/kick-dev/kick/internal/core/freshness"
	"github.com/kick-dev/kick/internal/core/stored"
)

// judge reports whether the Pods of a complete rollout lack a change that a restart can bring. No stamp reaches the Pods below a
// partition.
func judge(changes freshness.Changes, evidence freshness.Evidence) freshness.Verdict {
	verdict := freshness.Judge(changes, evidence)
	if verdict.Outcome == freshness.Stale && evidence.Rollout.Partial {
		template := freshness.JudgeTemplate(verdict.Stale, evidence)
		template.Recalled = verdict.Recalled
		return template
	}
	return verdict
}

// rolledOut assesses a complete rollout.
func rolledOut(s *subject, ending Ending) Assessment {
	switch verdict := judge(s.Changes, s.evidence); verdict.Outcome {
	case freshness.Stale:
		return stalePods(s, verdict)
	case freshness.Fresh:
		return carried(s, s.Changes, ending)
	default:
		return s.needs(needFor[verdict.Outcome])
	}
}

// unlessFresh is for a rollout that may never complete. The request does not wait for it if the Pods carry all changes already.
func unlessFresh(s *subject, waiting Situation) Assessment {
	switch verdict := freshness.JudgePods(s.Changes, s.evidence); verdict.Outcome {
	case freshness.NeedsPods:
		return s.needs(NeedPods)
	case freshness.Fresh:
		return carried(s, s.Changes, NoRestartNeeded)
	default:
		if waiting == Paused {
			return withCertificate(s.is(waiting), verdict)
		}
		return s.is(waiting)
	}
}

// stalePods calls for a restart because of what the Pods lack, and keeps that finding.
func stalePods(s *subject, verdict freshness.Verdict) Assessment {
	a := callFor(s.is(Stale), verdict)
	a.Found = freshness.Finding{Asked: s.Changes, Lacked: verdict.Stale}
	return a
}

// callFor adds the restart that a verdict calls for.
func callFor(a Assessment, verdict freshness.Verdict) Assessment {
	s := a.subject
	if len(stored.Wish(a.Wish).Without(freshness.Coverage{Changes: verdict.Stale})) > 0 {
		a.Wish = nil // The Pods are younger than the wish. A restart for other changes must not use its override.
	}
	a.Due = Due{Brings: verdict.Stale, Recalled: verdict.Recalled, Urgent: freshness.Failing(verdict.Stale, s.evidence.Pods)}
	if a.Health = healthOf(s); s.facts.Release.Pending() && !s.Rollout.Complete {
		if !s.evidence.PodsRead {
			return s.needs(NeedPods)
		}
		a.HoldsUpHelm = a.Urgent || freshness.Ailing(verdict.Stale, s.evidence, s.now.Add(-stillness))
	}
	return withCertificate(a, verdict)
}

const (
	// beyondGrace is how long KICK waits for a Pod after its grace period. The node of such a Pod usually does not answer.
	beyondGrace = time.Minute
	// secondLook is the pause after the first list of terminating Pods. Most are gone by then, and need no watch.
	secondLook = time.Second
	// briefShutdown is how long KICK relies on the status of a workload that counts its terminating Pods.
	briefShutdown = 5 * time.Second
)

// Leaving describes the old Pods that shut down. People revoke credentials when a request ends, so it waits for these Pods.
type Leaving struct {
	// Pods names them. It is empty if only the status of the workload shows them.
	Pods []string
	// Slowest names the Pod whose end is worth a watch, empty for none.
	Slowest string
}

// carried assesses Pods whose staying ones carry the changes.
func carried(s *subject, changes freshness.Changes, ending Ending) Assessment {
	evidence := &s.evidence
	switch {
	case evidence.PodsRead && !evidence.PodsLate, s.Rollout.Alone:
	case len(changes.After(evidence.NoneOlder)) == 0: // The workload never had a Pod without the changes.
	case s.Rollout.Leaving && ending.Restarted() && s.now.Before(replacedAt(s).Add(briefShutdown)):
		a := s.until(Draining, replacedAt(s).Add(briefShutdown)) // The status of the workload will show their end.
		a.Ending = ending
		return a
	default:
		return s.needs(NeedPods)
	}
	a := withLeftovers(s.is(Fresh), changes, ending)
	switch {
	case len(a.Leaving.Pods) > 0:
		a.Situation = Draining
	case ending.Restarted() && !evidence.RevisionRead && evidence.RevisionName() == "":
		return s.needs(NeedRevision) // The request records its name.
	default:
		a.Found = freshFinding(s)
	}
	return a
}

// freshFinding is the finding that the Pods carry all changes. Pods only ever get fresher. Under a partition only the template was
// judged, and the template may go back to an older one.
func freshFinding(s *subject) freshness.Finding {
	if !s.Rollout.Complete || s.Rollout.Partial {
		return freshness.Finding{}
	}
	return freshness.Finding{Asked: s.Changes}
}

// replacedAt is when the new Pods of a restart had taken over: now, if that is not on record.
func replacedAt(s *subject) time.Time {
	if on := s.Restart.ReplacedAt; on != nil {
		return on.Time
	}
	return s.now
}

// withLeftovers adds the Pods that the claim has to wait for, and those that it leaves out.
func withLeftovers(a Assessment, changes freshness.Changes, ending Ending) Assessment {
	s := a.subject
	a.Ending, a.Except = ending, Exceptions{Reborn: s.facts.Reborn, SilentNodes: s.silentNodes, Unready: s.unready}
	a.Except.Doubts = append(csi.Doubts(s.facts.Mounts), runnerDoubts(s)...)
	a.Except.Partition = s.Rollout.Partial && freshness.JudgePods(changes, s.evidence).Outcome != freshness.Fresh
	lingering := freshness.Lingering(changes, s.evidence)
	if len(lingering) == 0 {
		return a
	}
	var names []string
	for _, pod := range lingering {
		names = append(names, pod.Name)
	}
	switch last := slices.MaxFunc(lingering, func(a, b freshness.Pod) int { return a.LeavesBy.Compare(b.LeavesBy) }); {
	case !s.now.Before(last.LeavesBy.Add(beyondGrace)):
		a.Except.Overdue = names
	case s.now.Sub(last.LeavesSince) > 2*secondLook: // The date of a deletion has whole seconds.
		a.Leaving, a.LookAt = Leaving{Pods: names, Slowest: last.Name}, last.LeavesBy.Add(beyondGrace)
	default:
		a.Leaving, a.LookAt = Leaving{Pods: names}, s.now.Add(secondLook)
	}
	return a
}

// needFor holds the evidence that a verdict asks for.
var needFor = map[freshness.Outcome]Need{freshness.NeedsRevision: NeedRevision, freshness.NeedsPods: NeedPods}
