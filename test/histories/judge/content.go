package judge

import (
	"fmt"
	"slices"
	"time"
)

// noLoss: at the end, every container has the current content. A user who removes KICK's stamp undoes a restart, and KICK may give up
// then, if it says so.
func (t *Trace) noLoss() (broken []string) {
	for _, w := range t.End.All {
		if lacking := t.lacking(w, span{t.End.At, t.End.At}); lacking != "" && !t.undone(w, t.End.At) {
			broken = append(broken, "No loss: at the end, "+lacking)
		}
	}
	return broken
}

func (t *Trace) undone(w Workload, at time.Time) bool {
	return w.Failed && t.count(w.Name, span{until: at}, RemovedStamp) > 0
}

// trueSuccess: when KICK reports success, no container on a reachable node lacks a change that is older than the lag.
func (t *Trace) trueSuccess() (broken []string) {
	for _, success := range t.Successes {
		success.Pods = slices.DeleteFunc(slices.Clone(success.Pods), func(pod Pod) bool { return pod.NodeDown })
		if lacking := t.lacking(success.Workload, t.recently(success.At)); lacking != "" {
			broken = append(broken, fmt.Sprintf("True success: KICK reports it at %s, and %s", clock(success.At), lacking))
		}
	}
	return broken
}

// lacking names a Pod that has none of the contents which a source had in a period, and is empty if there is no such Pod. A source that
// does not exist has nothing to deliver.
func (t *Trace) lacking(w Workload, during span) string {
	for _, pod := range w.Pods {
		for _, read := range pod.Reads {
			acceptable := func(content Content) bool { return content == nil || read.is(content) }
			if !pod.Held && !slices.ContainsFunc(t.contents(read.Source, during), acceptable) && !t.excused(read.Source, during) {
				return fmt.Sprintf("Pod %s, scheduled at %s, lacks the write to %s at %s",
					pod.Name, clock(pod.ScheduledAt), read.Source, clock(t.lastWrite(read.Source, during.from).At))
			}
		}
	}
	return ""
}

// excused reports whether a hazard has come with or after the content that a source had at the start of a period.
func (t *Trace) excused(source string, during span) bool {
	since := span{t.lastWrite(source, during.from.Add(-time.Nanosecond)).At, during.until}
	return slices.ContainsFunc(t.Hazards, func(hazard Hazard) bool { return hazard.Source == source && since.has(hazard.At) })
}
