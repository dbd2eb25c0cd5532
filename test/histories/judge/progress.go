package judge

import (
	"fmt"
	"slices"
	"time"
)

// MaxDelay is how long a stale workload may wait while nothing blocks it.
const MaxDelay = 2 * time.Minute

// Calm is a period of MaxDelay without a fault, a user's act, a KickPolicy or an Argo release, with all workloads at its two ends.
type Calm struct {
	From          time.Time
	Before, After []Workload
}

// Proceed is a user's decision, made on one follower, to go on without a canary that has failed with good content.
type Proceed struct {
	At time.Time
	// Others are all workloads but the canary, once their rollouts have had time.
	Others []Workload
}

// onTime: while every gate is open and no rollout runs, a stale workload does not wait for MaxDelay without KICK beginning a restart.
func (t *Trace) onTime() (broken []string) {
	for _, calm := range t.Calms {
		period := span{calm.From, calm.From.Add(MaxDelay)}
		rolling := slices.ContainsFunc(slices.Concat(calm.Before, calm.After), func(w Workload) bool { return w.Unsettled })
		restarted := slices.ContainsFunc(t.Patches, func(patch Patch) bool { return period.has(patch.At) })
		needsCanary := slices.ContainsFunc(t.policies(period), func(policy Policy) bool { return policy.Canary })
		if rolling || restarted || needsCanary {
			continue
		}
		for _, w := range calm.After {
			lacking := t.lacking(w, period)
			if lacking != "" && t.openAt(w, period.from) && t.openAt(w, period.until) && !t.undone(w, period.until) {
				broken = append(broken, fmt.Sprintf("On time: nothing restarts from %s on, and %s", clock(period.from), lacking))
			}
		}
	}
	return broken
}

func (t *Trace) openAt(w Workload, at time.Time) bool {
	for _, rule := range rules {
		if !rule.open(t, w, span{at, at}) {
			return false
		}
	}
	return true
}

// wayOut: one proceed frees all followers of a failed canary.
func (t *Trace) wayOut() (broken []string) {
	for _, proceed := range t.Proceeds {
		for _, w := range proceed.Others {
			if lacking := t.lacking(w, span{proceed.At, proceed.At}); lacking != "" {
				broken = append(broken, fmt.Sprintf("Way out: a user proceeds at %s, and %s", clock(proceed.At), lacking))
			}
		}
	}
	return broken
}
