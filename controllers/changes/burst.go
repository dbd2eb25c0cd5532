package changes

import "time"

// longestDelay counts from the change, and is shorter than the default quiet period.
const delayPerSource, longestDelay = 100 * time.Millisecond, 3 * time.Second

// burstDelay is how much later the consumers of a change are queued while other sources wait to be recorded. Their rollouts would
// slow down the API server, and with it the last restarts of a burst (docs/performance.md). At a start every source waits, so the
// age of the change limits the delay too.
func burstDelay(backlog int, age time.Duration) time.Duration {
	return max(0, min(time.Duration(backlog)*delayPerSource, longestDelay-max(age, 0)))
}
