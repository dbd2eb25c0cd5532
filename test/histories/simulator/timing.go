package simulator

import (
	"time"
)

// Timing says how long each step of a workload and its Pods takes.
type Timing struct {
	// Controller is the delay of the workload controller, Pull the time for an image, and InitContainer the run of an init container.
	// Startup is the time from start to readiness.
	Controller, Pull, InitContainer, Startup time.Duration
	// Schedule is how long a Pod has no node. Create is the time from resolving the environment to the start of the container.
	Schedule, Create time.Duration
	// PostStart is how long a postStart hook runs, and Kill the grace period of a hung container.
	PostStart, Kill time.Duration
	// Refresh is the interval of the kubelet's periodic sync.
	Refresh time.Duration
	// Stop is how long a Pod takes to terminate. It exceeds the grace period on a node that does not respond.
	Stop time.Duration
	// Stuck keeps Pods from becoming ready.
	Stuck bool
}

// FastTiming lets every step of a Pod happen within two seconds.
var FastTiming = Timing{
	Controller: 20 * time.Millisecond, Pull: 50 * time.Millisecond, InitContainer: 400 * time.Millisecond, Startup: time.Second,
	Schedule: 110 * time.Millisecond, Refresh: time.Minute, Stop: 700 * time.Millisecond,
}

// WithoutProbe is the timing of a program that is ready at once, and uses its whole grace period.
func WithoutProbe() Timing {
	t := FastTiming
	t.Startup = 10 * time.Millisecond
	t.Stop = gracePeriod
	return t
}
