package rollout

// Progress counts what a rollout has done.
type Progress struct {
	// Updated is the number of Pods of the current template.
	Updated int32
	// Available is a lower bound of the updated Pods that are available. The status of a workload counts them together with the old Pods.
	Available int32
	// Remaining is the number of Pods of previous templates.
	Remaining int32
}

// progressOf assumes that all remaining Pods are available.
func progressOf(updated, remaining, available int32) Progress {
	return Progress{Updated: updated, Available: max(0, available-remaining), Remaining: max(0, remaining)}
}

// Max returns the better of each count.
func (p Progress) Max(other Progress) Progress {
	return Progress{
		Updated: max(p.Updated, other.Updated), Available: max(p.Available, other.Available),
		Remaining: min(p.Remaining, other.Remaining),
	}
}

// AdvancedSince reports whether any count is better than before.
func (p Progress) AdvancedSince(before Progress) bool { return p.Max(before) != before }
