// Command testbed runs a Kubernetes control plane on this machine, for interactive use and for make. See the README beside its module.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"

	"github.com/kick-dev/kick/test/testbed"
)

const usage = `usage: testbed COMMAND [flags]

  build      get or build the components that are not up to date
  versions   list the versions of Kubernetes that there are, and where they come from
  up         start a testbed and return when it is ready
  down       stop it and wait until every process of it is gone
  status     show what runs
  kubectl    run kubectl against it: testbed kubectl -- get pods
  helm       run helm against it: testbed helm -- list
  check-node name what this machine lacks for a real node
  load       give a real node the archive of an image: testbed load image.tar
  isolate    run a command with loopback as its only network: testbed isolate -- bash

Each command explains its flags with -h.
`

// commands maps each command to its function. "supervise" is not for users: it
// is the process that "up" leaves behind.
var commands = map[string]func(context.Context, []string) error{
	"build":      build,
	"versions":   versions,
	"up":         up,
	"supervise":  supervise,
	"down":       down,
	"status":     status,
	"kubectl":    kubectl,
	"helm":       helm,
	"check-node": checkNode,
	"load":       load,
	"isolate":    isolate,
}

func main() {
	testbed.PlayRole()
	if len(os.Args) < 2 || commands[os.Args[1]] == nil {
		fmt.Fprint(os.Stderr, usage)
		os.Exit(2)
	}
	// The signals are watched until the process exits.
	ctx, _ := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	os.Exit(exitCode(commands[os.Args[1]](ctx, os.Args[2:])))
}

func exitCode(err error) int {
	var client *exec.ExitError
	switch {
	case err == nil, errors.Is(err, flag.ErrHelp):
		return 0
	case errors.As(err, &client):
		// kubectl, helm and an isolated command print their own errors.
		return client.ExitCode()
	default:
		fmt.Fprintln(os.Stderr, "testbed:", err)
		return 1
	}
}
