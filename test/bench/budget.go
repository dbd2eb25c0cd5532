package main

// The targets for calls to the API server. README.md lists the calls of one restart.
const (
	requestsPerChange = 18
	// requestsPerConsumer includes the waits for the canary and for the concurrency limit.
	requestsPerConsumer = 16
	// requestsPerQueuedChange adds the write and the event of a wait for the concurrency limit.
	requestsPerQueuedChange = requestsPerChange + 2
	readsPerRestart         = 4
	// readsPerCheck are the list of a workload's Pods, which each new leader makes.
	readsPerCheck     = 1
	adoptionWritesOfS = 5300
)

// The targets for a deploy that needs no restart.
const (
	requestsPerDeploy     = 14
	statusWritesPerDeploy = 3
)

// The targets for the default canary, compared with restart.canary: 0.
const (
	canaryCPURatio          = 1.5
	canaryMemoryRatio       = 1.15
	statusWritesPerFollower = 1
	// canaryDelaySeconds is how much later the default canary may finish sources that have one reader each.
	canaryDelaySeconds = 15
)

// toleratedRatio is how much more time this build may take than the one that it is compared with.
const toleratedRatio = 1.1

// slowestGuardMilliseconds is half of the restart webhook's timeout, after which the API server admits a restart unchecked.
const slowestGuardMilliseconds = 1000

// The targets for a cluster that grows, with the defaults.
const (
	peakMebibytesOfS    = 115
	peakMebibytesOfTenS = 409 // Four fifths of the chart's memory limit.
	// toleratedGrowth is how much more a workload or a restart may cost than on shape S.
	toleratedGrowth = 1.25
	// duringStartSeconds is the time from a change during a start until the restart. It includes the quiet period.
	duringStartSeconds = 15
)

// peakMebibytes is the target for KICK's memory, on the line through those for shape S and for ten times that size. Ordinary
// workloads have to fit the chart's limit at every size.
func peakMebibytes(shape Shape) float64 {
	if shape.Ordinary {
		return peakMebibytesOfTenS
	}
	beyond := max(0, float64(shape.Workloads())/float64(scaled(1).Workloads())-1)
	return peakMebibytesOfS + (peakMebibytesOfTenS-peakMebibytesOfS)*beyond/9
}

// The targets for wide workloads, with the defaults.
const (
	peakMebibytesOfThousandNodes = 256
	peakMebibytesOfWide          = 410
	nodeReadsPerRestart          = 100
)

func widePeakMebibytes(size wideSize) float64 {
	if size == defaultWideSizes[0] {
		return peakMebibytesOfThousandNodes
	}
	return peakMebibytesOfWide
}

// adoptionWrites scales the budget of shape S: each workload takes two writes, and the namespaces share the rest.
func adoptionWrites(shape Shape) float64 {
	rest := adoptionWritesOfS - 2*scaled(1).Workloads()
	return float64(2*shape.Workloads() + rest*(shape.Namespaces+1)/(namespacesOfS+1))
}
