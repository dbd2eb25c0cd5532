package kubectl

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/api/v1alpha1"
)

// durationFlag adds a flag that accepts durations in Go's syntax and in the syntax of policies, such as 90s or 1d.
func durationFlag(cmd *cobra.Command, value *time.Duration, name string, initial time.Duration, usage string) {
	*value = initial
	cmd.Flags().Var((*durationValue)(value), name, usage)
}

// durationValue implements pflag.Value.
type durationValue time.Duration

func (d *durationValue) Type() string { return "duration" }

func (d *durationValue) String() string {
	if *d == 0 {
		return "0" // The help then shows no default.
	}
	return time.Duration(*d).String()
}

func (d *durationValue) Set(text string) error {
	parsed, err := time.ParseDuration(text)
	if err != nil {
		parsed, err = v1alpha1.ParseDuration(text)
	}
	*d = durationValue(parsed)
	return err
}
