package judge

import (
	"fmt"
	"slices"
	"time"
)

// Completion is a request that succeeds, or a trial that passes.
type Completion struct {
	At time.Time
	Workload
	OfTrial bool
}

// soundPods: nothing completes while a Pod that the last restart has put in place of a healthy one has never recovered. For a request, a
// Pod has recovered once it is ready. A trial is about staying ready.
func (t *Trace) soundPods() (broken []string) {
	for _, done := range t.Completions {
		restart := t.lastPatch(done.Name, done.At)
		// The oldest Pods after a restart are in place of the Pods before it. Scaling has added the others.
		places := map[string]int{}
		down := map[string]int{}
		for _, pod := range running(restart.Pods) {
			places[pod.Identity]++
			if !pod.Ready || pod.Broken {
				down[pod.Identity]++
			}
		}
		for _, pod := range running(done.Pods) {
			recovered := pod.WasReady && !done.OfTrial
			isNew := span{restart.At, done.At.Add(-t.Lag)}.has(pod.ScheduledAt) || t.isFirstReplacement(pod, restart, done.At)
			isBroken := pod.Broken || t.provesBroken(pod, done)
			hiddenByNode := pod.NodeDown && !pod.Crashed
			if places[pod.Identity]--; places[pod.Identity] < 0 || !isNew || pod.Held || !isBroken || recovered || hiddenByNode {
				continue
			}
			if down[pod.Identity]--; down[pod.Identity] < 0 {
				broken = append(broken, fmt.Sprintf("Sound Pods: %s completes at %s, and Pod %s is broken since the restart at %s",
					done.Name, clock(done.At), pod.Name, clock(restart.At)))
			}
		}
	}
	return broken
}

// isFirstReplacement reports whether a Pod has come since a restart, to a place in which no Pod has become ready since. No lag explains a
// success without that Pod.
func (t *Trace) isFirstReplacement(pod Pod, restart Patch, now time.Time) bool {
	isOld := slices.ContainsFunc(restart.Pods, func(old Pod) bool { return old.UID == pod.UID })
	return !isOld && !slices.ContainsFunc(t.Serving, func(s *Serving) bool {
		return s.Workload == restart.Name && s.Identity == pod.Identity && span{restart.At, now}.has(s.From)
	})
}

// provesBroken uses hindsight: the Pod has yet to read its sources, and fails with the content that they have now.
func (t *Trace) provesBroken(pod Pod, done Completion) bool {
	failedAt, fails := t.FailedStarts[pod.UID]
	writtenMeanwhile := func(use Use) bool { return t.lastWrite(use.Source, failedAt).At.After(done.At.Add(-t.Lag)) }
	return fails && !failedAt.Before(done.At) && !slices.ContainsFunc(done.Uses, writtenMeanwhile)
}

func running(pods []Pod) []Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(pod Pod) bool { return pod.Terminating })
}

// lastPatch returns the last restart of a workload before some time, the zero value for none.
func (t *Trace) lastPatch(workload string, before time.Time) (last Patch) {
	for _, patch := range t.Patches {
		if patch.Name == workload && patch.At.Before(before) {
			last = patch
		}
	}
	return last
}
