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

// The targets of the same scan with --old-value-file, which reads every value in small pages.
const searchSeconds, searchMebibytes = 15, 200

// scanCluster measures kubectl kick scan -A, without and with a value to search for.
func scanCluster(ctx context.Context, b *bench) error {
	plain, err := measureScan(ctx, b)
	if err != nil {
		return err
	}
	b.report.add("scan", "time", plain.took.Seconds(), "s").atMost(scanSeconds)
	b.report.add("scan", "CPU of the plugin", plain.cpu.Seconds(), "s")
	b.report.add("scan", "peak RSS of the plugin", mebibytes(plain.peak), "MiB").atMost(scanMebibytes)
	b.report.add("scan", "requests", plain.requests, "").atMost(scanRequests)
	search, err := measureScan(ctx, b, "--old-value-file=-")
	b.report.add("scan", "time with --old-value-file", search.took.Seconds(), "s").atMost(searchSeconds)
	b.report.add("scan", "CPU with --old-value-file", search.cpu.Seconds(), "s")
	b.report.add("scan", "peak RSS with --old-value-file", mebibytes(search.peak), "MiB").atMost(searchMebibytes)
	return err
}

type scanCost struct {
	took, cpu time.Duration
	peak      int64
	requests  float64
}

// measureScan changes nothing, and reports the slowest of three runs.
func measureScan(ctx context.Context, b *bench, flags ...string) (cost scanCost, err error) {
	const runs = 3
	mark := b.bed.Audit().Mark()
	for range runs {
		command := exec.CommandContext(ctx, b.options.plugin, "scan", "-A", "-o", "json", "--kubeconfig", b.bed.Kubeconfig())
		command.Args = append(command.Args, flags...)
		command.Stdin = strings.NewReader("a value that no source has")
		var out bytes.Buffer
		command.Stdout = &out
		command.Stderr = b.out
		began := time.Now()
		resident, err := runForPeak(command)
		if err != nil {
			return cost, fmt.Errorf("run the plugin: %w", err)
		}
		state := command.ProcessState
		cost.took = max(cost.took, time.Since(began))
		cost.cpu = max(cost.cpu, state.UserTime()+state.SystemTime())
		var report struct{ Pods int }
		if err := json.Unmarshal(out.Bytes(), &report); err != nil || report.Pods < b.shape.Workloads() {
			return cost, fmt.Errorf("the scan has not checked all Pods: %.200s", &out)
		}
		cost.peak = max(cost.peak, resident)
	}
	requests, err := b.pluginRequests(mark)
	cost.requests = float64(requests) / runs
	return cost, err
}

func (b *bench) pluginRequests(since testbed.AuditMark) (int, error) {
	return b.bed.Audit().Count(testbed.AuditFilter{From: since, Match: func(event testbed.AuditEvent) bool {
		return strings.HasPrefix(event.UserAgent, "kubectl-kick")
	}})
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
