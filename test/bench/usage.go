package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/prometheus/procfs"
)

// Usage is the memory and the CPU time of a process.
type Usage struct {
	// PeakRSS and RSS are the highest and the current resident memory, in bytes.
	PeakRSS int64 `json:"peakRSS"`
	RSS     int64 `json:"rss"`
	// CPU is the time used since the process started.
	CPU time.Duration `json:"cpu"`
}

func (u Usage) String() string {
	return fmt.Sprintf("peak %.0f MiB, now %.0f MiB, CPU %s", mebibytes(u.PeakRSS), mebibytes(u.RSS), u.CPU.Round(10*time.Millisecond))
}

// usageOf reads the usage of a process from /proc.
func usageOf(pid int) (Usage, error) {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return Usage{}, fmt.Errorf("find process %d: %w", pid, err)
	}
	memory, memoryErr := process.NewStatus()
	times, timesErr := process.Stat()
	if err := errors.Join(memoryErr, timesErr); err != nil {
		return Usage{}, fmt.Errorf("read the usage of process %d: %w", pid, err)
	}
	cpu := time.Duration(times.CPUTime() * float64(time.Second))
	return Usage{PeakRSS: int64(memory.VmHWM), RSS: int64(memory.VmRSS), CPU: cpu}, nil
}
