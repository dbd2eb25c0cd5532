package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"time"

	"github.com/kick-dev/kick/test/testbed"
)

// The targets of kubectl kick scan -A on shape S.
const scanSeconds, scanMebibytes, scanRequests = 5, 150, 60

// scanCluster measures kubectl kick scan -A. It changes nothing, and reports the slowest of three runs.
func scanCluster(ctx context.Context, b *bench) error {
	const runs = 3
	var took, cpu time.Duration
	var peak int64
	mark := b.bed.Audit().Mark()
	for range runs {
		command := exec.CommandContext(ctx, b.options.plugin, "scan", "-A", "-o", "json", "--kubeconfig", b.bed.Kubeconfig())
		var out bytes.Buffer
		command.Stdout = &out
		command.Stderr = b.out
		began := time.Now()
		resident, err := runForPeak(command)
		if err != nil {
			return fmt.Errorf("run the plugin: %w", err)
		}
		state := command.ProcessState
		took = max(took, time.Since(began))
		cpu = max(cpu, state.UserTime()+state.SystemTime())
		var report struct{ Pods int }
		if err := json.Unmarshal(out.Bytes(), &report); err != nil || report.Pods < b.shape.Workloads() {
			return fmt.Errorf("the scan has not checked all Pods: %.200s", &out)
		}
		peak = max(peak, resident)
	}
	requests, err := b.bed.Audit().Count(testbed.AuditFilter{From: mark, Match: func(event testbed.AuditEvent) bool {
		return strings.HasPrefix(event.UserAgent, "kubectl-kick")
	}})
	b.report.add("scan", "time", took.Seconds(), "s").atMost(scanSeconds)
	b.report.add("scan", "CPU of the plugin", cpu.Seconds(), "s")
	b.report.add("scan", "peak RSS of the plugin", mebibytes(peak), "MiB").atMost(scanMebibytes)
	b.report.add("scan", "requests", float64(requests)/runs, "").atMost(scanRequests)
	return err
}

// runForPeak runs a command and returns its peak memory. It polls, because the kernel's figure at the exit includes the peak of the parent.
func runForPeak(command *exec.Cmd) (peak int64, err error) {
	if err := command.Start(); err != nil {
		return 0, err
	}
	ended := make(chan error)
	go func() { ended <- command.Wait() }()
	for {
		select {
		case err := <-ended:
			return peak, err
		case <-time.After(5 * time.Millisecond):
			usage, _ := usageOf(command.Process.Pid) // The process may just have ended.
			peak = max(peak, usage.PeakRSS)
		}
	}
}
