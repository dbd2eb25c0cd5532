package process

import (
	"os"
	"runtime"
	"runtime/debug"
)

// heapGrowth is by how many percent the heap grows between two collections. The manager idles most of the time and holds its memory all
// the time, so it spends more CPU time on collections than Go's default of 100 does.
const heapGrowth = 20

// SaveMemory sets the pace of the garbage collector, unless GOGC does. It also ends the sampling of allocations if no profile is served,
// because the samples stay for good.
func SaveMemory(profiled bool) {
	if !profiled {
		runtime.MemProfileRate = 0
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(heapGrowth)
	}
}
