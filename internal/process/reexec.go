// Package process holds the manager's process-wide settings: the node's clock, the tuning of the runtime, and the restart of the
// process after it loses the leader election.
package process

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"syscall"
)

// IsLeaderElectionLost reports whether the manager stopped because it could not renew its Lease. controller-runtime signals that only by
// this text.
func IsLeaderElectionLost(err error) bool {
	return err != nil && strings.Contains(err.Error(), "leader election lost")
}

// Linux keeps the signal that a supervisor has requested for its own death (PR_SET_PDEATHSIG) only on the first thread, so an exec from
// another thread loses it. A lock during initialization keeps the main goroutine on the first thread.
func init() { runtime.LockOSThread() }

// Reexec executes the program again in this process, with the same arguments and environment. The kernel first ends every thread
// and connection, so none of the previous leader's work continues. The container does not exit, which avoids the kubelet's back-off.
// Call it from the main goroutine. It returns only on failure.
func Reexec() error {
	program, err := os.Executable()
	if err == nil {
		err = syscall.Exec(program, os.Args, os.Environ())
	}
	return fmt.Errorf("restart the manager: %w", err)
}
