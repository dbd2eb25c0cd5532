package freshness

// Finding is the result of judging the Pods, kept for the next judgement. It is valid until the workload changes. The status
// of a workload changes whenever Pods are created, deleted or become ready.
type Finding struct {
	// Asked are the changes that were judged.
	Asked Changes
	// Lacked are the judged changes that some Pod does not provably carry.
	Lacked Changes
}

// Carries reports whether the Pods were found to carry all of the changes.
func (f Finding) Carries(changes Changes) bool {
	return len(f.Lacked) == 0 && len(changes.Without(Coverage{Changes: f.Asked})) == 0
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

// JudgePods judges the Pods and ignores the proofs of the template, because Pods of older templates may still run.
func JudgePods(changes Changes, evidence Evidence) Verdict {
	evidence.Carried, evidence.Rollout.OnDelete = Coverage{}, true
	return Judge(changes, evidence)
}
