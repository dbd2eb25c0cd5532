package main

import (
	"context"
	"fmt"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/kick-dev/kick/test/testbed"
)

const (
	// downGrace is the time that a supervisor gets to stop its testbed.
	downGrace = time.Minute
	// killGrace is the time that killed processes get to disappear.
	killGrace = 15 * time.Second
)

// down stops the testbed in a folder, if there is one.
func down(ctx context.Context, arguments []string) error {
	dir, err := parseDir("down", arguments)
	if err != nil {
		return err
	}
	pid, running, err := testbed.Owner(dir)
	if err != nil {
		return err
	}
	if !running {
		fmt.Printf("no testbed runs in %s\n", dir)
		return nil
	}
	_ = syscall.Kill(pid, syscall.SIGTERM)
	if !awaitGone(ctx, dir, downGrace) {
		_ = syscall.Kill(pid, syscall.SIGKILL)
		if !awaitGone(ctx, dir, killGrace) {
			return fmt.Errorf("processes of the testbed in %s are still alive", dir)
		}
	}
	fmt.Printf("stopped the testbed in %s\n", dir)
	return nil
}

// awaitGone waits until no process of the testbed is alive.
func awaitGone(ctx context.Context, dir string, patience time.Duration) bool {
	return wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, patience, true, func(context.Context) (bool, error) {
		_, running, err := testbed.Owner(dir)
		return err == nil && !running, nil
	}) == nil
}
