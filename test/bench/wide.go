package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/kick-dev/kick/test/testbed"
)

const (
	widePhase    = "wide"
	cpuPerPodRow = "CPU per Pod"
)

// wideCluster is a cluster with wide workloads, whose Pods are either all ready or all unready.
type wideCluster struct {
	*bench
	size    wideSize
	unready bool
}

// wide measures workloads with many Pods. Without controllers no rollout ends, so each change needs a new cluster.
func wide(ctx context.Context, b *bench) (err error) {
	if b.binaries, err = testbed.Build(ctx, testbed.BuildOptions{Out: b.out}); err != nil {
		return err
	}
	for _, size := range b.options.wide {
		for _, unready := range []bool{false, true} {
			w := wideCluster{&bench{options: b.options, out: b.out, report: b.report, binaries: b.binaries}, size, unready}
			if err := errors.Join(w.measure(ctx), w.stop(context.WithoutCancel(ctx))); err != nil {
				return fmt.Errorf("%s: %w", size, err)
			}
		}
	}
	return nil
}

func (w *wideCluster) measure(ctx context.Context) error {
	ctx, stopWatches := context.WithCancel(ctx)
	defer stopWatches()
	w.out.begin("%s: installing KICK", w.size)
	pod, err := w.prepare(ctx)
	if err != nil {
		return err
	}
	var mark testbed.AuditMark
	err = w.whileKickIsDown(ctx, func() error {
		err := w.load(ctx, pod)
		mark = w.bed.Audit().Mark()
		return err
	})
	if err != nil {
		return err
	}
	w.out.show(w.status)
	defer w.out.show(nil)
	if err := w.firstStart(ctx, mark); err != nil {
		return err
	}
	return w.changeAll(ctx)
}

// firstStart waits until the new process has checked every workload. Its cost counts until KICK is idle.
func (w *wideCluster) firstStart(ctx context.Context, mark testbed.AuditMark) error {
	const step = "first start"
	w.out.begin("%s", w.title(w.size, step))
	began := time.Now()
	keys := w.size.keys()
	err := poll(ctx, intervalFor(keys), "every request to have a phase", func() (bool, error) { return w.watcher.in(keys, "") == 0, nil })
	took := time.Since(began)
	if err := errors.Join(err, w.kick.idle(ctx)); err != nil {
		return err
	}
	traffic, err := w.reportStep(ctx, step, mark, Usage{}, took)
	w.report.add(w.title(w.size, step), "reads of nodes", float64(traffic.readsOf("nodes")), "")
	w.reportExtraStarts(step, traffic, 1)
	return err
}

// changeAll changes every Secret, and waits until each workload is patched or waits for the concurrency limit.
func (w *wideCluster) changeAll(ctx context.Context) error {
	const step = "change"
	title := w.title(w.size, step)
	w.out.begin("%s", title)
	keys := w.size.keys()
	stamps := w.watcher.stampsOf(keys)
	mark := w.bed.Audit().Mark()
	before, err := w.kick.usage()
	began, failure := w.k8s.change(ctx, keys...)
	if err := errors.Join(err, failure); err != nil {
		return err
	}
	restarts := 0
	err = poll(ctx, intervalFor(keys), "the restarts", func() (bool, error) {
		restarts = len(w.watcher.latencies(stamps, began))
		return restarts >= min(len(keys), defaultConcurrency) && w.watcher.pastQuietPeriod(keys) == len(keys), nil
	})
	if err != nil {
		return err
	}
	traffic, err := w.reportStep(ctx, step, mark, before, time.Since(began))
	nodeReads := float64(traffic.readsOf("nodes"))
	w.report.add(title, "restarts", float64(restarts), "")
	w.report.add(title, "reads of nodes before the last patch", nodeReads, "")
	w.report.add(title, "reads of nodes per restart", nodeReads/float64(restarts), "").atMost(nodeReadsPerRestart)
	w.reportExtraStarts(step, traffic, 0)
	return err
}

// reportExtraStarts shows if KICK has started again, which resets its peak memory and can keep its process ID. Each start lists the
// ledgers once.
func (w *wideCluster) reportExtraStarts(step string, traffic Traffic, expected int) {
	if extra := traffic["list kickledgers"] - expected; extra > 0 {
		w.report.add(w.title(w.size, step), "further starts of KICK, which distort this step", float64(extra), "").atMost(0)
	}
}

// reportStep adds the rows that every step has, and compares the CPU time with that of the same step at the first size.
func (w *wideCluster) reportStep(
	ctx context.Context, step string, mark testbed.AuditMark, before Usage, took time.Duration,
) (Traffic, error) {
	usage, err := w.kick.usage()
	end := time.Now()
	// A watch can show a patch before the audit log does.
	if err := errors.Join(err, sleep(ctx, time.Second)); err != nil {
		return nil, err
	}
	traffic, err := w.kick.trafficUntil(mark, end)
	if err != nil {
		return nil, err
	}
	title := w.title(w.size, step)
	fmt.Fprintf(w.out, "  took %s, %s; %s\n", took.Round(time.Second), usage, traffic)
	w.report.Traffic[title] = traffic
	cpu := usage.CPU - before.CPU
	perPod := float64(cpu.Microseconds()) / float64(w.size.pods())
	first := w.options.wide[0]
	baseline := slices.IndexFunc(w.report.Rows, func(r *Row) bool { return r.Phase == w.title(first, step) && r.Measure == cpuPerPodRow })
	w.report.add(title, "peak RSS since the start", mebibytes(usage.PeakRSS), "MiB").atMost(widePeakMebibytes(w.size))
	w.report.add(title, "duration", took.Seconds(), "s")
	w.report.add(title, "CPU", cpu.Seconds(), "s")
	w.report.add(title, cpuPerPodRow, perPod, "µs")
	if baseline >= 0 {
		w.report.add(title, "CPU per Pod, relative to "+first.String(), perPod/w.report.Rows[baseline].Measured, "").atMost(toleratedGrowth)
	}
	w.report.add(title, "calls that list Pods", float64(traffic["list pods"]), "")
	return traffic, nil
}

func (w *wideCluster) title(size wideSize, step string) string {
	if w.unready {
		return fmt.Sprintf("%s, unready, %s", size, step)
	}
	return fmt.Sprintf("%s, %s", size, step)
}
