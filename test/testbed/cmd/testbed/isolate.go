package main

import (
	"context"
	"errors"
	"flag"

	"github.com/kick-dev/kick/test/testbed"
)

// isolate runs the command that follows the flags, with loopback as its only network.
func isolate(ctx context.Context, arguments []string) error {
	flags := flag.NewFlagSet("isolate", flag.ContinueOnError)
	if err := flags.Parse(arguments); err != nil {
		return err
	}
	if flags.NArg() == 0 {
		return errors.New("isolate needs a command")
	}
	return testbed.Isolate(ctx, flags.Args())
}
