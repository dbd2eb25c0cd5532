package judge

import (
	"fmt"
	"slices"
	"time"
)

// economy: the restarts of a workload never outnumber their causes, and each replaces a Pod that may be older than a cause.
func (t *Trace) economy() (broken []string) {
	restarts := map[string]int{}
	for _, patch := range t.Patches {
		restarts[patch.Name]++
		causes := t.causes(patch)
		if restarts[patch.Name] > len(causes) {
			broken = append(broken, fmt.Sprintf("Economy: restart %d of %s, at %s, has %d causes",
				restarts[patch.Name], patch.Name, clock(patch.At), len(causes)))
			continue
		}
		last := slices.MaxFunc(causes, time.Time.Compare)
		hasOldPod := slices.ContainsFunc(patch.Pods, func(pod Pod) bool { return pod.ScheduledAt.Before(last.Add(t.Lag)) })
		excused := slices.ContainsFunc(patch.Uses, func(use Use) bool { return t.excused(use.Source, t.recently(patch.At)) })
		if !hasOldPod && !excused && !t.asked(patch) {
			broken = append(broken, fmt.Sprintf("Economy: %s restarts at %s, and no Pod is older than %s",
				patch.Name, clock(patch.At), clock(last)))
		}
	}
	return broken
}

// causes returns the times of everything that may have caused a restart so far.
func (t *Trace) causes(patch Patch) (times []time.Time) {
	for _, write := range t.Writes {
		uses := slices.ContainsFunc(patch.Uses, func(use Use) bool { return use.Source == write.Source })
		if uses && !write.BeforePods && !write.At.After(patch.At) {
			times = append(times, write.At)
		}
	}
	for _, act := range t.Acts {
		causes := slices.Contains([]ActKind{AskedForRestart, RemovedStamp, DeletedRequest}, act.Kind)
		if causes && act.Workload == patch.Name && !act.At.After(patch.At) {
			times = append(times, act.At)
		}
	}
	return times
}

// asked reports whether a user has asked for a restart, which needs no old Pod.
func (t *Trace) asked(patch Patch) bool {
	return t.count(patch.Name, span{until: patch.At}, AskedForRestart) > 0
}
