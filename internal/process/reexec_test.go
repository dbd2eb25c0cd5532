package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	ctrl "sigs.k8s.io/controller-runtime"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// lease is a Lease of an API server that can go away.
type lease struct {
	record resourcelock.LeaderElectionRecord
	away   atomic.Bool
}

func (l *lease) Get(context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	return &l.record, nil, l.Update(nil, l.record) //nolint:staticcheck // it needs no context
}

func (l *lease) Create(ctx context.Context, record resourcelock.LeaderElectionRecord) error {
	return l.Update(ctx, record)
}

func (l *lease) Update(_ context.Context, record resourcelock.LeaderElectionRecord) error {
	if l.away.Load() {
		return errors.New("nobody answers")
	}
	l.record = record
	return nil
}

func (*lease) RecordEvent(string) {}
func (*lease) Identity() string   { return "replica" }
func (*lease) Describe() string   { return "lease" }

// IsLeaderElectionLost depends on the text of controller-runtime's error.
func TestLostLeadershipIsRecognized(t *testing.T) {
	long := 400 * time.Millisecond
	short := 200 * time.Millisecond
	pause := 50 * time.Millisecond
	held := &lease{}
	mgr, err := ctrl.NewManager(&rest.Config{}, ctrl.Options{
		LeaderElection: true, LeaderElectionResourceLockInterface: held, LeaseDuration: &long, RenewDeadline: &short, RetryPeriod: &pause,
		Metrics: metricsserver.Options{BindAddress: "0"},
	})
	if err != nil {
		t.Fatal(err)
	}
	go func() {
		<-mgr.Elected()
		held.away.Store(true)
	}()
	if err := mgr.Start(t.Context()); !IsLeaderElectionLost(err) {
		t.Errorf("%v is not recognized as lost leadership", err)
	}
	for _, other := range []error{nil, errors.New("listen tcp :9443: bind: address already in use")} {
		if IsLeaderElectionLost(other) {
			t.Errorf("%v is recognized as lost leadership", other)
		}
	}
}

func TestReexecKeepsThePIDAndTheArguments(t *testing.T) {
	process := exec.Command(os.Args[0], "--namespace=kick-system")
	process.Env = []string{role + "=former leader"}
	output, err := process.CombinedOutput()
	line := fmt.Sprintln(process.Process.Pid, "[--namespace=kick-system]")
	if want := line + line; err != nil || string(output) != want {
		t.Errorf("%v, and it says\n%swant\n%s", err, output, want)
	}
}

// role is the environment variable that makes the test binary act as another program.
const role = "KICK_TEST_ROLE"

func TestMain(m *testing.M) {
	switch os.Getenv(role) {
	case "former leader":
		_ = os.Setenv(role, "successor")
		_, _ = fmt.Fprintln(os.Stdout, os.Getpid(), os.Args[1:])
		offerThread()
		_, _ = fmt.Fprintln(os.Stdout, Reexec())
	case "successor":
		_, _ = fmt.Fprintln(os.Stdout, os.Getpid(), os.Args[1:])
		_, _ = io.Copy(io.Discard, os.Stdin)
	default:
		os.Exit(m.Run())
	}
}

// offerThread lets another goroutine take the caller's thread for good, unless the caller is locked to it.
func offerThread() {
	runtime.GOMAXPROCS(1)
	taken := make(chan struct{})
	go func() {
		runtime.LockOSThread()
		close(taken)
		select {}
	}()
	<-taken
}
