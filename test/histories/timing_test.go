package histories

import (
	"time"
)

// timing says how long each step of a workload and its Pods takes.
type timing struct {
	// controller is the delay of the workload controller, pull the time for an image, and initContainer the run of an init container. startup
	// is the time from start to readiness.
	controller, pull, initContainer, startup time.Duration
	// schedule is how long a Pod has no node. create is the time from resolving the environment to the start of the container.
	schedule, create time.Duration
	// postStart is how long a postStart hook runs, and kill the grace period of a hung container.
	postStart, kill time.Duration
	// refresh is the interval of the kubelet's periodic sync.
	refresh time.Duration
	// stop is how long a Pod takes to terminate. It exceeds the grace period on a node that does not respond.
	stop time.Duration
	// stuck keeps Pods from becoming ready.
	stuck bool
}

// fastTiming lets every step of a Pod happen within two seconds.
var fastTiming = timing{
	controller: 20 * time.Millisecond, pull: 50 * time.Millisecond, initContainer: 400 * time.Millisecond, startup: time.Second,
	schedule: 110 * time.Millisecond, refresh: time.Minute, stop: 700 * time.Millisecond,
}

// withoutProbe is the timing of a program that is ready at once, and uses its whole grace period.
func withoutProbe() timing {
	t := fastTiming
	t.startup = 10 * time.Millisecond
	t.stop = gracePeriod
	return t
}
