package rollout

import "time"

const (
	podsPerSecond = 50
	maxListPause  = time.Minute
)

// PauseAfterList is how long to wait before so many Pods are listed again: a second for 50 Pods, and at most a minute.
func PauseAfterList(pods int) time.Duration {
	return min(time.Duration(pods/podsPerSecond)*time.Second, maxListPause)
}

// PollInterval stretches the time between two routine looks at a rollout of many Pods. Near its end a rollout gets the usual interval,
// because it can be done without being Complete. No deadline goes through here.
func (s State) PollInterval(usual time.Duration) time.Duration {
	countsSteps := !s.ProgressFromPods && !s.OnDelete
	nearEnd := countsSteps && s.Progress.Remaining == 0 && s.Missing < podsPerSecond
	if nearEnd || s.Failed {
		return usual
	}
	return max(usual, PauseAfterList(int(s.Replicas)))
}
