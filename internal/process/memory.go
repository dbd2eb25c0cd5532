package process

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
)

// containerLimitVariable has the memory limit of the container in bytes. The chart sets it with the downward API, so it also follows a
// limit that Kustomize, a LimitRange or an autoscaler has set before the container started. An in-place resize does not change it.
const containerLimitVariable = "CONTAINER_MEMORY_LIMIT"

// executableBytes is the resident part of the manager's executable. The container's usage includes it, and the runtime's limit does not.
const executableBytes = 40 << 20

// LimitMemory makes the runtime collect garbage sooner as the process nears the memory limit of its container. GOMEMLIMIT takes precedence.
func LimitMemory() error {
	given := os.Getenv(containerLimitVariable)
	if given == "" || os.Getenv("GOMEMLIMIT") != "" {
		return nil
	}
	containerLimit, err := strconv.ParseInt(given, 10, 64)
	if err != nil || containerLimit <= 0 {
		return fmt.Errorf("%s=%q is not a positive number of bytes: write a value such as 536870912, or set GOMEMLIMIT",
			containerLimitVariable, given)
	}
	debug.SetMemoryLimit(runtimeLimit(containerLimit))
	return nil
}

// runtimeLimit keeps the process within four fifths of the container's limit, which is where `kubectl kick doctor` warns. In a very small
// container that would leave nothing, and the runtime would collect all the time.
func runtimeLimit(containerLimit int64) int64 {
	return max(containerLimit/5*4-executableBytes, min(containerLimit/2, smallestRuntimeLimit))
}

// smallestRuntimeLimit is what the manager needs on a small cluster.
const smallestRuntimeLimit = 32 << 20

// StopMemoryProfiling turns off the sampling of allocations, because the samples are never freed.
func StopMemoryProfiling() { runtime.MemProfileRate = 0 }
