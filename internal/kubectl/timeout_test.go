package kubectl

import (
	"context"
	"strings"
	"testing"

	"github.com/kick-dev/kick/internal/cluster/workload"
)

func TestAWaitTellsATimeoutFromAnInterrupt(t *testing.T) {
	expired, release := context.WithTimeout(t.Context(), 0)
	defer release()
	interrupted, interrupt := context.WithCancel(t.Context())
	interrupt()
	for want, ctx := range map[string]context.Context{"timed out waiting for ": expired, "interrupted while waiting for ": interrupted} {
		got := gaveUp(ctx, workload.Key{Name: "web"}, "RollingOut").Error()
		if !strings.HasPrefix(got, want) || !strings.HasSuffix(got, "last state: RollingOut") {
			t.Errorf("got %q, want %q and the last state", got, want)
		}
	}
}
