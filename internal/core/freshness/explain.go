package freshness

import (
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Proof names the evidence that the Pods carry a change.
type Proof string

// The proofs, cheapest first, as Judge takes them.
const (
	// Unproven: no evidence says that every Pod carries the change.
	Unproven Proof = "Unproven"
	// ByStamp: the template carries a stamp that KICK issued after it had seen the change.
	ByStamp Proof = "Stamp"
	// ByAge: no Pod is older than the workload, and the workload is no older than the change.
	ByAge Proof = "Age"
	// ByRevision: the revision that all Pods have is no older than the change.
	ByRevision Proof = "Revision"
	// ByEviction: no Pod is older than the restartAt of its Argo Rollout, which is no older than the change.
	ByEviction Proof = "Eviction"
	// ByPods: each Pod has a Ground.
	ByPods Proof = "Pods"
	// ByTrust: the policies take the change as carried, because KICK met the workload or the source after it.
	ByTrust Proof = "Trust"
)

// Line is the evidence about one source.
type Line struct {
	deps.Source
	ChangedAt time.Time
	Proof     Proof
	// Bound is the instant up to which the proof covers changes. It is zero for a proof without a single instant.
	Bound time.Time
	// Readings are the Pods that consume the source, if the proof needed them. Terminating Pods are left out; Lingering lists them.
	Readings []Reading
}

// Reading is the judgement of one Pod.
type Reading struct {
	Pod                  string
	CreatedAt, ArrivedAt time.Time
	Ground               Ground
}

// Explain gives the evidence for each change, newest first. It asks for no more evidence, so an unread revision or Pod list
// proves nothing. A proof by the template counts only if all Pods have that template. With complete evidence, a change is
// Unproven exactly if some Pod does not provably carry it.
func Explain(changes Changes, evidence Evidence) []Line {
	lines := make([]Line, 0, len(changes))
	for _, source := range changes.Newest() {
		lines = append(lines, explain(source, changes[source], evidence))
	}
	return lines
}

func explain(source deps.Source, at time.Time, evidence Evidence) Line {
	line := Line{Source: source, ChangedAt: at}
	switch {
	case evidence.Rollout.Complete && !evidence.Rollout.Partial && evidence.Carried.covers(source, at):
		line.Proof, line.Bound = ByStamp, evidence.Carried.bound(source)
	case !at.After(evidence.NoneOlder):
		line.Proof, line.Bound = ByAge, evidence.NoneOlder
	case evidence.Rollout.Complete && evidence.allOfRevision() && evidence.hasRevised(source, at):
		if line.Proof, line.Bound = ByRevision, evidence.Revision.CreatedAt; evidence.Revision.ByEviction {
			line.Proof = ByEviction
		}
	default:
		change := evidence.change(source, at)
		line.Readings = readings(evidence.Pods, change)
		line.Proof = ByPods
		if !evidence.PodsRead || anyLacks(evidence.Pods, change) {
			line.Proof = Unproven
		}
	}
	return line
}

// bound is the instant up to which a coverage covers the changes of a source.
func (c Coverage) bound(source deps.Source) time.Time {
	if carried, listed := c.Changes[source]; listed {
		return carried
	}
	return c.Through
}

func readings(pods []Pod, change change) []Reading {
	var list []Reading
	for _, pod := range pods {
		if ground := pod.ground(change); !pod.leaves() && ground != Unconcerned {
			list = append(list, Reading{Pod: pod.Name, CreatedAt: pod.CreatedAt, ArrivedAt: pod.ArrivedAt, Ground: ground})
		}
	}
	return list
}
