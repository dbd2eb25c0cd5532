package main

import "time"

// The budget on shape S, with no quiet period, no minimum interval and no limit on restarts.
const (
	changeP99Milliseconds = 40
	fanOutSeconds         = 5
	burstSeconds          = 12
	requestsPerChange     = 14
	requestsPerConsumer   = 14
	readsPerRestart       = 4
	adoptionWritesOfS     = 5300
)

// The targets of a comparison on shape S, with the defaults.
const (
	// toleratedRatio is how much more time this build may take than the other.
	toleratedRatio    = 1.1
	requestsPerSingle = 13
	requestsPerBurst  = 15
)

// The targets for a cluster that grows, with the defaults.
const (
	peakMebibytesOfS    = 115
	peakMebibytesOfTenS = 409 // Four fifths of the chart's memory limit.
	// toleratedGrowth is how much more a workload or a restart may cost than on shape S.
	toleratedGrowth = 1.25
	// duringStartSeconds is the time from a change during a start until the restart. It includes the quiet period.
	duringStartSeconds = 15
)

// peakMebibytes is the target for KICK's memory, on the line through those for shape S and for ten times that size.
func peakMebibytes(shape Shape) float64 {
	beyond := max(0, float64(shape.Workloads())/float64(scaled(1).Workloads())-1)
	return peakMebibytesOfS + (peakMebibytesOfTenS-peakMebibytesOfS)*beyond/9
}

// On the machine that the budget was set on, the quickest other tool took this long from change to restart. Like the reference client, that
// tool makes two requests for each change.
const (
	quickestP50 = 9 * time.Millisecond
	quickestP99 = 20 * time.Millisecond
)

// adoptionWrites scales the budget of shape S: each workload takes two writes, and the namespaces share the rest.
func adoptionWrites(shape Shape) float64 {
	rest := adoptionWritesOfS - 2*scaled(1).Workloads()
	return float64(2*shape.Workloads() + rest*(shape.Namespaces+1)/(namespacesOfS+1))
}
