package process

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"
)

func TestAProcessEndsWithItsParentAfterReexec(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	process := exec.CommandContext(ctx, os.Args[0])
	process.Env = []string{role + "=former leader"}
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	_, inputErr := process.StdinPipe() // The successor runs for as long as its input is open.
	output, outputErr := process.StdoutPipe()
	if err := errors.Join(inputErr, outputErr); err != nil {
		t.Fatal(err)
	}
	reexecuted := make(chan bool)
	go func() {
		runtime.LockOSThread() // This thread is the parent, and ends with the goroutine.
		lines := bufio.NewScanner(output)
		started := process.Start() == nil && lines.Scan()
		reexecuted <- started && lines.Scan()
	}()
	if !<-reexecuted {
		t.Fatal("the successor has not started")
	}
	if err := process.Wait(); err == nil || err.Error() != "signal: terminated" {
		t.Errorf("the process ended with %v, want the signal for its parent's death", err)
	}
}
