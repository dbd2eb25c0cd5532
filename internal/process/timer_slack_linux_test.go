//go:build !cgo

package process

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestRelaxTimersSetsTheTimerSlack(t *testing.T) {
	RelaxTimers()
	if got, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0); err != nil || time.Duration(got) != timerSlack {
		t.Errorf("the timer slack is %s, want %s: %v", time.Duration(got), timerSlack, err)
	}
}
