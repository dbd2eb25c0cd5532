package enclosure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strconv"
	"syscall"
)

// namespaces are those that init starts in. It enters a cgroup namespace by itself, once it has joined its cgroups.
const namespaces = syscall.CLONE_NEWNS | syscall.CLONE_NEWNET | syscall.CLONE_NEWPID | syscall.CLONE_NEWUTS | syscall.CLONE_NEWIPC

// keep runs init until the owner lets go, and then removes what the kernel does not remove by itself.
func keep(o roleArguments) (err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop()
	}()
	hierarchies, err := ownHierarchies()
	if err != nil {
		return err
	}
	removeAbandoned(hierarchies)
	defer func() { err = errors.Join(err, os.RemoveAll(disk(o.Dir, "/var/lib")), removeCgroups(o.Cgroups)) }()
	if o.Cgroups, err = createCgroups(hierarchies); err != nil {
		return err
	}
	return superviseInit(ctx, o)
}

func superviseInit(ctx context.Context, o roleArguments) error {
	// The kernel kills init when the thread that started it ends.
	runtime.LockOSThread()
	first, err := o.command(initRole)
	if err != nil {
		return err
	}
	first.SysProcAttr = &syscall.SysProcAttr{Cloneflags: namespaces, Pdeathsig: syscall.SIGKILL}
	if err := first.Start(); err != nil {
		return fmt.Errorf("create namespaces: %w", err)
	}
	context.AfterFunc(ctx, func() { _ = first.Process.Kill() })
	defer func() { _ = os.Remove(pidFile(o.Dir)) }()
	if err := os.WriteFile(pidFile(o.Dir), []byte(strconv.Itoa(first.Process.Pid)), 0o644); err != nil {
		return errors.Join(err, first.Process.Kill(), first.Wait())
	}
	if err := first.Wait(); err != nil && ctx.Err() == nil {
		return fmt.Errorf("run init: %w", err)
	}
	return nil
}
