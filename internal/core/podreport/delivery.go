package podreport

import "github.com/kick-dev/kick/internal/core/assess"

// Delivery says whether somebody who waits for the changes can stop.
type Delivery int

// The deliveries.
const (
	// InProgress means that the changes may yet reach the Pods.
	InProgress Delivery = iota
	// Delivered means that the Message is true.
	Delivered
	// Undeliverable means that the restart has failed, and KICK makes no other one for these changes.
	Undeliverable
)

// Delivery concludes the report for somebody who waits.
func (r Report) Delivery() Delivery {
	drained := len(r.Terminating.Pods) == 0
	switch r.Situation {
	case assess.Fresh, assess.NoSources:
		return Delivered
	case assess.NothingToDo:
		if r.TemplateUsedElsewhere {
			return InProgress
		}
		belowPartition := r.RolloutDone && r.facts.Rollout.Partitioned // The situation is Stale if a restart could reach these Pods.
		reached := len(r.StaleChanges()) == 0 || belowPartition
		if reached && drained {
			return Delivered
		}
	case assess.Failed:
		if len(r.StaleChanges()) == 0 && drained && r.RolloutDone {
			return Delivered
		}
		return Undeliverable
	default:
	}
	return InProgress
}
