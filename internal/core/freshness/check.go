// Package freshness checks whether the Pods of a workload provably have the last change of each source.
//
// A Pod has a change if it was scheduled after that change. No rule depends on how long a kubelet takes. A change with exactly the
// timestamp of a Pod or revision counts as earlier.
package freshness

import (
	"slices"
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
	"github.com/kick-dev/kick/internal/core/observation"
	"github.com/kick-dev/kick/internal/core/rollout"
)

// Snapshot is what runs under a workload.
type Snapshot struct {
	// Pods are all Pods of the workload that have not finished, including the terminating ones.
	Pods []Pod
	// Revision is the revision of the current template, nil until the workload's controller has created it.
	Revision *rollout.Revision
}

// Evidence is the input of a check.
type Evidence struct {
	Snapshot
	// CreatedAt is when the workload was created.
	CreatedAt time.Time
	Rollout   rollout.State
	// Debuts holds the sources whose last change created the source or some of its keys.
	Debuts map[deps.Source]*observation.Debut
	// Returned holds the earlier periods in which each source had its current content.
	Returned map[deps.Source][]observation.Span
	// Preceding are the changes that were written before the current template. Timestamps do not tell the order within a second.
	Preceding Changes
	// Stamped are the changes that KICK's own restart covers, if that restart is on the template. Other restarts prove nothing.
	Stamped Coverage
	// Confirmed are the changes for which a request has ended well. A container that has started since read no other content.
	Confirmed Coverage
	// Settled is true if KICK checked the changes when they came and no restart is open for them. The order within a second is no longer
	// known, so a Pod that was scheduled in the second of a change counts as up to date.
	Settled bool
	// Trusted holds the timestamps of the content that KICK found in sources, where the policies assume that the Pods have it.
	Trusted Changes
}

// Check compares changes with the Pods and the template of a workload. A source may be in several sets, at different times.
func Check(evidence Evidence, sets ...Changes) Results {
	results := Results{}
	for _, changes := range sets {
		for source, at := range changes {
			if key := keyOf(source, at); results[key] == nil {
				results[key] = evidence.check(source, at)
			}
		}
	}
	return results
}

// change is one change of a source, with the evidence about it.
type change struct {
	source             deps.Source
	at                 time.Time
	settled, confirmed bool
	debut              *observation.Debut
	returned           []observation.Span
}

// latest is the last instant at which a change may have happened. For content that KICK only found, that is its timestamp: a doubt would
// restart the fresh Pods of most deploys when KICK first starts.
func latest(at time.Time, debut *observation.Debut) time.Time {
	if debut != nil && debut.Witnessed && at.Nanosecond() == 0 {
		return at.Add(time.Second - observation.Precision)
	}
	return at
}

func (e *Evidence) check(source deps.Source, at time.Time) *Line {
	// The end of a request and the template say nothing about a terminating Pod.
	forTerminating := change{source: source, at: at, debut: e.Debuts[source], returned: e.Returned[source]}
	forOthers := forTerminating
	forOthers.confirmed, forOthers.returned = e.Confirmed.covers(source, at), e.returned(source)
	forOthers.settled = e.Settled && !e.Rollout.Partial // A request also ends with stale Pods below a partition.

	stamped, revised := e.Stamped.covers(source, at), e.revisedAfter(source, at)
	line := &Line{Source: source, ChangedAt: at, InTemplate: stamped || revised, InPods: true}
	for i := range e.Pods {
		pod := &e.Pods[i]
		if pod.Terminating() {
			if pod.ground(forTerminating) == Older {
				line.Terminating = append(line.Terminating, pod)
			}
			continue
		}
		ground := pod.ground(forOthers)
		if ground != Unconcerned {
			line.Readings = append(line.Readings, Reading{Pod: pod, Ground: ground})
		}
		if ground == Older {
			line.InPods = false
		}
	}

	rolledOut := e.Rollout.Complete && !e.Rollout.Partial
	switch {
	case stamped && rolledOut:
		line.Proof, line.Bound = ByStamp, e.Stamped.bound(source)
	case revised && e.allOfRevision():
		line.Proof, line.Bound = ByRevision, e.Revision.CreatedAt
		if e.Revision.ByEviction {
			line.Proof = ByEviction
		}
	case line.InPods:
		line.Proof = ByPods
	default:
		line.Proof = Unproven
	}
	return line
}

// allOfRevision reports whether every Pod belongs to the current revision.
func (e *Evidence) allOfRevision() bool {
	return e.Rollout.Complete && !e.Rollout.Partial && !e.Rollout.OnDelete
}

// revisedAfter reports whether the current revision was created after a change, and its Pods after the revision.
func (e *Evidence) revisedAfter(source deps.Source, at time.Time) bool {
	if e.Revision == nil || e.revisionRecreated() {
		return false
	}
	created := e.Revision.CreatedAt
	switch {
	case !latest(at, e.Debuts[source]).After(created):
		return true
	case created.Before(e.CreatedAt):
		return false // A recreated workload adopts its revision, so the write of its template says nothing about the age of the Pods.
	default:
		sameSecond := at.Before(created.Add(time.Second))
		return sameSecond && at.Equal(e.Preceding[source])
	}
}

// revisionRecreated reports whether the current revision is younger than one of its Pods (kubectl delete replicaset --cascade=orphan).
func (e *Evidence) revisionRecreated() bool {
	return e.allOfRevision() && slices.ContainsFunc(e.Pods, func(pod Pod) bool {
		return !pod.Terminating() && pod.CreatedAt.Before(e.Revision.CreatedAt)
	})
}

// returned lists the earlier periods in which a source had its current content. A period includes the whole second of its start if the
// Pods of that second are known to have had the content: by KICK's restart, by their revision, or by the end of a request. The period of
// the last change on record reaches back to all older Pods, so content can return any number of times although the ledger forgets.
func (e *Evidence) returned(source deps.Source) []observation.Span {
	spans := slices.Clone(e.Returned[source])
	found, trusts := e.Trusted[source]
	for i, span := range spans {
		inTemplate := e.Stamped.covers(source, span.Since) || e.revisedAfter(source, span.Since)
		stampedLast := span.Since.Equal(e.Stamped.Changes[source]) && e.allOfRevision()
		confirmedLast := span.Since.Equal(e.Confirmed.Changes[source]) && !e.Rollout.Partial
		trusted := trusts && !span.Since.After(found)
		switch {
		case trusted, stampedLast, confirmedLast:
			spans[i].Since = time.Time{}
		case inTemplate && e.allOfRevision(), e.Confirmed.covers(source, span.Since) && !e.Rollout.Partial:
			spans[i].Since = span.Since.Truncate(time.Second)
		}
	}
	return spans
}
