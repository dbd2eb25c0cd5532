package kubectl

import (
	"testing"
	"time"

	"github.com/spf13/cobra"
)

func TestDurationFlagAcceptsDaysAndGoSyntax(t *testing.T) {
	var got time.Duration
	cmd := &cobra.Command{}
	durationFlag(cmd, &got, "timeout", time.Minute, "")
	for text, want := range map[string]time.Duration{"1d": 24 * time.Hour, "2h 30m": 150 * time.Minute, "-1s": -time.Second, "0": 0} {
		if err := cmd.Flags().Set("timeout", text); err != nil || got != want {
			t.Errorf("%s is read as %s, %v; want %s", text, got, err, want)
		}
	}
	if err := cmd.Flags().Set("timeout", "soon"); err == nil {
		t.Error("a word is taken as a duration")
	}
}
