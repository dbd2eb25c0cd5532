package process

import (
	"syscall"
	"time"
)

// timerSlack is how much later than requested the kernel may end a sleep. Its default is 50 µs. KICK's shortest deadline is the
// two seconds of the restart webhook.
const timerSlack = 5 * time.Millisecond

// RelaxTimers lets the kernel wake the threads of the process less often. Whenever an idle Go program gets work, such as a response of the
// API server, the runtime's monitor thread goes back to polling every 20 µs.
//
// A build with cgo, or a sandbox without this system call, keeps the default and only uses more CPU time.
func RelaxTimers() {
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack.Nanoseconds()), 0)
}
