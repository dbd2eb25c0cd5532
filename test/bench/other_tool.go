package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// peerName is the file name of the tool that is measured beside KICK.
func (o options) peerName() string {
	program, _, _ := strings.Cut(o.peer, " ")
	return filepath.Base(program)
}

// peers measures another tool in place of KICK, on the same machine and cluster. The tool gets a kubeconfig and has to change the Pod
// templates of a changed source's consumers.
func peers(ctx context.Context, b *bench) (err error) {
	if b.options.peer == "" {
		return errors.New("-peer is not set: it names the program to compare KICK with, and its arguments")
	}
	if err := b.kick.stop(ctx); err != nil {
		return err
	}
	log, err := os.Create(filepath.Join(b.bed.Dir(), "peer.log"))
	if err != nil {
		return fmt.Errorf("create the peer's log: %w", err)
	}
	defer log.Close()
	began := time.Now()
	command := strings.Fields(b.options.peer)
	process := exec.CommandContext(ctx, command[0], command[1:]...)
	process.Stdout = log
	process.Stderr = log
	process.Env = append(os.Environ(), "KUBECONFIG="+b.bed.Kubeconfig(), "GOMAXPROCS="+b.options.environment["GOMAXPROCS"])
	process.Cancel = func() error { return process.Process.Signal(syscall.SIGTERM) }
	process.WaitDelay = 10 * time.Second
	if err := process.Start(); err != nil {
		return fmt.Errorf("start the peer: %w", err)
	}
	defer func() {
		err = errors.Join(err, process.Process.Kill())
		_ = process.Wait()
	}()
	if err := awaitPeer(ctx, b); err != nil {
		return err
	}
	name := b.options.peerName()
	b.report.add(name, "start → first restart", time.Since(began).Seconds(), "s")
	if err := measureOther(ctx, b, name); err != nil {
		return err
	}
	usage, err := usageOf(process.Process.Pid)
	if err != nil {
		return err
	}
	b.report.add(name, "peak RSS", mebibytes(usage.PeakRSS), "MiB")
	return nil
}

// awaitPeer changes a Secret until the peer restarts its consumer. A stateless tool misses changes made before its watches start.
func awaitPeer(ctx context.Context, b *bench) error {
	first := b.shape.apps(b.options.repeat, 1)
	before := b.watcher.stampsOf(first)
	return poll(ctx, time.Second, "the peer to act", func() (bool, error) {
		if len(b.watcher.latencies(before, time.Now())) > 0 {
			return b.watcher.rolledOut(first) == 1, nil
		}
		_, err := b.k8s.change(ctx, first...)
		return false, err
	})
}
