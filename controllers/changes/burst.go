package changes

import "time"

const (
	// burstBacklog is how many waiting sources make a burst. A few wait on any day, since every restart queues its sources.
	burstBacklog = 10
	// burstPause counts from the change, and is shorter than the default quiet period.
	burstPause = 4 * time.Second
)

// burstDelay is how much later the consumers of a change are queued while many sources wait to be recorded. Their rollouts would
// slow down the API server, and with it the last restarts of a burst (docs/performance.md). At a start every source waits, but
// changes from an outage are too old to be delayed.
func burstDelay(backlog int, age time.Duration) time.Duration {
	if backlog < burstBacklog {
		return 0
	}
	return min(max(burstPause-age, 0), burstPause)
}
