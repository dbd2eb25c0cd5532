package freshness

import (
	"time"

	"github.com/kick-dev/kick/internal/core/deps"
)

// Finding is the result of judging the Pods, kept for the next judgement. It is valid until the workload changes. The status
// of a workload changes whenever Pods are created, deleted or become ready.
type Finding struct {
	// Asked are the changes that were judged.
	Asked Changes
	// Lacked are the judged changes that some Pod does not provably carry.
	Lacked Changes
}

// lacked returns the changes that Pods still lack, or nil unless the finding answers for every change. A Pod that lacks a
// change also lacks all later changes of that source.
func (f Finding) lacked(changes Changes) Changes {
	lacked := Changes{}
	for source, at := range changes {
		before, lacks := f.Lacked[source]
		asked, judged := f.Asked[source]
		switch {
		case lacks && !at.Before(before):
			lacked[source] = at
		case lacks || !judged || at.After(asked):
			return nil
		}
	}
	return lacked
}

// isNew reports whether a change came after the finding.
func (f Finding) isNew(source deps.Source, at time.Time) bool { return at.After(f.Asked[source]) }

// JudgePods judges the Pods and ignores the proofs of the template, because Pods of older templates may still run.
func JudgePods(changes Changes, evidence Evidence) Verdict {
	evidence.Carried, evidence.Rollout.Manual = Coverage{}, true
	return Judge(changes, evidence)
}
