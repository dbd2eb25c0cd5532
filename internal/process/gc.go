package process

import (
	"os"
	"runtime"
	"runtime/debug"
)

// gcPercent is by how many percent the heap grows between two collections. The manager idles most of the time and holds its memory all
// the time, so it spends more CPU time on collections than Go's default of 100 does.
const gcPercent = 20

// TuneGC sets the pace of the garbage collector, unless GOGC does. It also ends the sampling of allocations if no profile is served,
// because the samples stay for good.
func TuneGC(profiling bool) {
	if !profiling {
		runtime.MemProfileRate = 0
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
}
