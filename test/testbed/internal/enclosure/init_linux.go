package enclosure

import (
	"errors"
	"fmt"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// runInit sets up the namespaces and runs the resident in them.
func runInit(o roleArguments) error {
	if os.Getpid() != 1 {
		return errors.New("only a keeper may start init")
	}
	// A cgroup namespace belongs to one thread, so the same thread has to mount the cgroups and start the resident.
	runtime.LockOSThread()
	for _, group := range o.Cgroups {
		if err := joinCgroup(group.Path); err != nil {
			return err
		}
	}
	if err := unix.Unshare(unix.CLONE_NEWCGROUP); err != nil {
		return fmt.Errorf("create the cgroup namespace: %w", err)
	}
	if err := mountAll(o); err != nil {
		return err
	}
	if err := unix.Sethostname([]byte(o.Hostname)); err != nil {
		return fmt.Errorf("set the host name: %w", err)
	}
	resident := o.self(o.Resident...)
	if err := resident.Start(); err != nil {
		return fmt.Errorf("start the resident: %w", err)
	}
	return reapUntil(resident.Process.Pid)
}

// reapUntil collects the orphans of the namespace until the resident ends.
func reapUntil(resident int) error {
	for {
		var status unix.WaitStatus
		pid, err := unix.Wait4(-1, &status, 0, nil)
		switch {
		case err != nil && !errors.Is(err, unix.EINTR):
			return fmt.Errorf("wait for the resident: %w", err)
		case pid == resident && status.ExitStatus() != 0:
			return errors.New("the resident has failed")
		case pid == resident:
			return nil
		}
	}
}
