package isolation

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"

	"github.com/kick-dev/kick/internal/testing/skip"
)

// probeArgument makes the test binary look at its network.
const probeArgument = "probe-network"

// passed is the exit code of a probe that succeeds. It is not 0, so that the test also sees Run hand the code on.
const passed = 7

func TestMain(m *testing.M) {
	PlayRole()
	if len(os.Args) > 1 && os.Args[1] == probeArgument {
		if err := errors.Join(Check(), reachLoopback()); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(passed)
	}
	os.Exit(m.Run())
}

func reachLoopback() error {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	_, err = net.Dial("tcp", listener.Addr().String())
	return err
}

func TestACommandHasLoopbackAndNothingElse(t *testing.T) {
	err := Run(t.Context(), []string{os.Args[0], probeArgument})
	exit, ran := errors.AsType[*exec.ExitError](err)
	started := ran && exit.ExitCode() != notStarted
	if err != nil && !started {
		skip.OutsideCI(t, err.Error())
	}
	if !ran || exit.ExitCode() != passed {
		t.Errorf("the probe ended with %v, want the code %d", err, passed)
	}
}
