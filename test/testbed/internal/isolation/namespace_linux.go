package isolation

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"
)

// innerName is the name under which the executable runs again inside the namespace.
const innerName = "testbed-isolated"

// notStarted is the exit code if the command could not be run, as in a shell.
const notStarted = 126

// Run runs a command in a new network namespace, as the same user, and waits for it. A user namespace gives the permission to do so. The
// main function has to call PlayRole first.
func Run(ctx context.Context, command []string) error {
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find this executable: %w", err)
	}
	cmd := exec.CommandContext(ctx, self, command...)
	cmd.Args[0] = innerName
	cmd.Stdin = os.Stdin
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}},
		AmbientCaps: []uintptr{unix.CAP_NET_ADMIN},
		Pdeathsig:   syscall.SIGKILL,
	}
	// The kernel sends that signal when the thread ends that has started the process.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if err := cmd.Start(); err != nil {
		return forbidden(err)
	}
	return cmd.Wait()
}

func forbidden(err error) error {
	return fmt.Errorf("this machine lets no user set up a network namespace: %w. Look at the sysctls user.max_user_namespaces, "+
		"kernel.unprivileged_userns_clone and kernel.apparmor_restrict_unprivileged_userns, and in a container at its seccomp profile", err)
}

// PlayRole returns at once, except in the process that Run has started. That process becomes the command.
func PlayRole() {
	if os.Args[0] != innerName {
		return
	}
	fmt.Fprintln(os.Stderr, "testbed:", become(os.Args[1:]))
	os.Exit(notStarted)
}

// become returns only if it fails.
func become(command []string) error {
	if err := raiseLoopback(); err != nil {
		return forbidden(err)
	}
	path, err := exec.LookPath(command[0])
	if err != nil {
		return err
	}
	return fmt.Errorf("run %s: %w", path, syscall.Exec(path, command, os.Environ()))
}

func raiseLoopback() error {
	request, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	request.SetUint16(unix.IFF_UP)
	return errors.Join(unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, request), unix.Close(socket))
}
