package process

import (
	"os"
	"runtime"
	"runtime/debug"
)

// gcPercent is the default for GOGC. The manager is idle most of the time but holds its memory all the time, so it trades CPU time for a
// smaller heap than Go's default of 100 gives.
const gcPercent = 20

// TuneGC sets the garbage collector's target percentage, unless GOGC is set. It also turns off memory profiling if no profile is served,
// because the samples are never freed.
func TuneGC(profiling bool) {
	if !profiling {
		runtime.MemProfileRate = 0
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
}
