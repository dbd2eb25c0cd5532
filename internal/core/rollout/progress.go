package rollout

// Progress counts what a rollout has done.
type Progress struct {
	// Replaced is the number of Pods of the present template.
	Replaced int32
	// Available is how many of them are available at least. The status of a workload counts them together with the old Pods.
	Available int32
	// Remaining is the number of Pods of former templates.
	Remaining int32
}

// progressOf assumes that all remaining Pods are available.
func progressOf(replaced, remaining, available int32) Progress {
	return Progress{Replaced: replaced, Available: max(0, available-remaining), Remaining: max(0, remaining)}
}

// Furthest returns the better of each count.
func (p Progress) Furthest(other Progress) Progress {
	return Progress{
		Replaced: max(p.Replaced, other.Replaced), Available: max(p.Available, other.Available),
		Remaining: min(p.Remaining, other.Remaining),
	}
}

// Beyond reports whether any count is better than before.
func (p Progress) Beyond(before Progress) bool { return p.Furthest(before) != before }
