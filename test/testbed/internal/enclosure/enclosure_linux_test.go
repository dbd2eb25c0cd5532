//go:build cluster

package enclosure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"

	"github.com/kick-dev/kick/internal/testing/skip"
	"github.com/kick-dev/kick/test/internal/poll"
)

// observed is what a resident sees.
type observed struct {
	Parent     int
	Devices    []string
	CanSetVM   bool
	Hostname   string
	VarLibSize int
}

func TestMain(m *testing.M) {
	PlayRole()
	play := map[string]func(dir string) error{"owner": own, "resident": look}[os.Args[0]]
	if play == nil {
		m.Run()
		return
	}
	if err := play(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	time.Sleep(time.Hour)
}

// kept keeps the owner's lifeline from the garbage collector.
var kept *Enclosure

func own(dir string) (err error) {
	kept, err = Start(Spec{Dir: dir, Hostname: "inside", Resident: []string{"resident", dir}, Log: os.Stderr})
	return err
}

// look also leaves a cgroup behind, as a kubelet does.
func look(dir string) error {
	hierarchies, cgroupErr := ownHierarchies()
	for _, h := range hierarchies {
		cgroupErr = errors.Join(cgroupErr, os.Mkdir(filepath.Join(h.MountPoint, "pods"), 0o755))
	}
	devices, deviceErr := net.Interfaces()
	hostname, nameErr := os.Hostname()
	state, stateErr := os.ReadDir("/var/lib")
	seen := observed{Parent: os.Getppid(), Hostname: hostname, VarLibSize: len(state), CanSetVM: unix.Access("/proc/sys/vm/swappiness", unix.W_OK) == nil}
	for _, device := range devices {
		if device.Flags&net.FlagUp != 0 {
			seen.Devices = append(seen.Devices, device.Name)
		}
	}
	content, err := json.Marshal(seen)
	return errors.Join(cgroupErr, deviceErr, nameErr, stateErr, err, os.WriteFile(filepath.Join(dir, "sight"), content, 0o644))
}

// running is an enclosure whose owner is a process that a test can kill.
type running struct {
	dir     string
	owner   *os.Process
	init    procfs.Proc
	cgroups []string
	seen    observed
}

func start(t *testing.T) *running {
	t.Helper()
	r := &running{dir: t.TempDir()}
	if missing := Missing(r.dir); len(missing) > 0 {
		skip.OutsideCI(t, fmt.Sprint("this machine lacks ", missing))
	}
	owner := &exec.Cmd{Path: "/proc/self/exe", Args: []string{"owner", r.dir}, Stderr: os.Stdout}
	must(t, owner.Start())
	r.owner = owner.Process
	t.Cleanup(func() {
		_ = r.owner.Kill()
		_ = owner.Wait()
		awaitGone(t, r.cgroups...)
	})
	must(t, poll.Until(t.Context(), time.Minute, r.inspect))
	return r
}

func (r *running) inspect() error {
	content, readErr := os.ReadFile(filepath.Join(r.dir, "sight"))
	pid, err := InitPID(r.dir)
	if err := errors.Join(readErr, err, json.Unmarshal(content, &r.seen)); err != nil {
		return err
	}
	if r.init, err = procfs.NewProc(pid); err != nil {
		return err
	}
	commandLine, err := r.init.CmdLine()
	if err != nil {
		return err
	}
	var o roleArguments
	err = json.Unmarshal([]byte(commandLine[1]), &o)
	for _, group := range o.Cgroups {
		r.cgroups = append(r.cgroups, group.Path)
	}
	return err
}

// awaitEnd waits for the end of init, which the kernel delays until every other process inside is gone.
func (r *running) awaitEnd(t *testing.T) {
	t.Helper()
	must(t, poll.Until(t.Context(), time.Minute, func() error {
		stat, err := r.init.Stat()
		alive := stat.State != "Z" || stat.NumThreads > 1
		if err == nil && alive {
			return errors.New("init still lives")
		}
		return nil
	}))
}

func awaitGone(t *testing.T, paths ...string) {
	t.Helper()
	for _, path := range paths {
		must(t, poll.Until(context.Background(), time.Minute, func() error {
			if _, err := os.Stat(path); err == nil {
				return fmt.Errorf("%s is left", path)
			}
			return nil
		}))
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheResidentSeesNothingOfTheMachineThatItCouldChange(t *testing.T) {
	if diff := cmp.Diff(observed{Parent: 1, Hostname: "inside"}, start(t).seen); diff != "" {
		t.Error(diff)
	}
}

func TestNothingOutlivesAnOwnerThatIsKilled(t *testing.T) {
	r := start(t)
	must(t, r.owner.Kill())
	r.awaitEnd(t)
	awaitGone(t, append(r.cgroups, pidFile(r.dir), disk(r.dir, "/var/lib"))...)
}

func TestTheNextStartRemovesTheCgroupsOfAKilledKeeperAndNoOthers(t *testing.T) {
	abandoned := start(t)
	living := start(t)
	stat, err := abandoned.init.Stat()
	must(t, err)
	must(t, syscall.Kill(stat.PPID, syscall.SIGKILL))
	abandoned.awaitEnd(t)

	start(t)
	awaitGone(t, abandoned.cgroups...)
	for _, path := range living.cgroups {
		_, err := os.Stat(filepath.Join(path, "pods"))
		must(t, err)
	}
}
