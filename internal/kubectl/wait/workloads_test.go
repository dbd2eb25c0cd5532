package wait

import (
	"context"
	"strings"
	"testing"
)

func TestWaitDistinguishesTimeoutFromInterrupt(t *testing.T) {
	expired, release := context.WithTimeout(t.Context(), 0)
	defer release()
	interrupted, interrupt := context.WithCancel(t.Context())
	interrupt()
	for want, ctx := range map[string]context.Context{"timed out waiting for ": expired, "interrupted while waiting for ": interrupted} {
		got := waitStoppedError(ctx, "deployment/web", "RollingOut").Error()
		if !strings.HasPrefix(got, want) || !strings.HasSuffix(got, "last state: RollingOut") {
			t.Errorf("got %q, want %q and the last state", got, want)
		}
	}
}
