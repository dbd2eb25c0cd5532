// Package enclosure runs a program in namespaces and cgroups of its own, where it can be root without changing the machine.
//
// An enclosure is three processes, all of the caller's own executable. The keeper stays outside and cleans up. Init is process 1
// inside, so its end also ends every process, mount and network device there. The resident does the caller's work.
package enclosure

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"syscall"
)

// The names under which the executable runs as a process of an enclosure.
const (
	keeperRole = "enclosure-keeper"
	initRole   = "enclosure-init"
)

// Spec describes an enclosure.
type Spec struct {
	// Dir is the enclosure's own folder. It holds the folders that the resident sees as /var/lib and /var/log.
	Dir      string
	Hostname string
	// Resident is the command line with which the executable runs inside, including its name.
	Resident []string
	// Files stay open until the enclosure is gone. The resident gets them from Inherited.
	Files []*os.File `json:"-"`
	// Log receives the output of all three processes.
	Log *os.File `json:"-"`
}

// roleArguments are the argument of the keeper and of init.
type roleArguments struct {
	Spec
	FileCount int
	Cgroups   []cgroup
}

// Enclosure is a running enclosure. It ends with the process that started it, even if that process is killed.
type Enclosure struct {
	// lifeline is the keeper's standard input. The kernel closes it for an owner that is killed.
	lifeline io.Closer
	done     chan struct{}
	err      error
}

// Start starts an enclosure. The executable must call PlayRole before it does anything else.
func Start(spec Spec) (*Enclosure, error) {
	keeper, err := roleArguments{Spec: spec, FileCount: len(spec.Files)}.command(keeperRole)
	if err != nil {
		return nil, fmt.Errorf("start the enclosure: %w", err)
	}
	keeper.Stdout = spec.Log
	keeper.Stderr = spec.Log
	// A signal to the owner's process group must not reach the keeper before it has cleaned up.
	keeper.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	e := &Enclosure{done: make(chan struct{})}
	if e.lifeline, err = keeper.StdinPipe(); err != nil {
		return nil, fmt.Errorf("start the enclosure: %w", err)
	}
	if err := keeper.Start(); err != nil {
		return nil, fmt.Errorf("start the enclosure: %w", err)
	}
	go func() {
		defer close(e.done)
		e.err = keeper.Wait()
	}()
	return e, nil
}

// Done is closed when the enclosure is gone.
func (e *Enclosure) Done() <-chan struct{} { return e.done }

// Close kills everything inside, and returns when the keeper has cleaned up.
func (e *Enclosure) Close() error {
	_ = e.lifeline.Close()
	<-e.done
	if e.err != nil {
		return fmt.Errorf("close the enclosure: %v", e.err) //nolint:errorlint // The keeper's exit code is not the caller's.
	}
	return nil
}

// PlayRole does not return if this process is the keeper or init of an enclosure.
func PlayRole() {
	play := map[string]func(roleArguments) error{keeperRole: keep, initRole: runInit}[os.Args[0]]
	if play == nil {
		return
	}
	var o roleArguments
	err := json.Unmarshal([]byte(os.Args[1]), &o)
	if err == nil {
		o.Files = Inherited(o.FileCount)
		err = play(o)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", os.Args[0], err)
		os.Exit(1)
	}
	os.Exit(0)
}

// Inherited returns the first files of Spec.Files. Programs that this process starts do not get them by accident.
func Inherited(count int) []*os.File {
	const first = 3
	var files []*os.File
	for descriptor := first; descriptor < first+count; descriptor++ {
		syscall.CloseOnExec(descriptor)
		files = append(files, os.NewFile(uintptr(descriptor), "inherited"))
	}
	return files
}

// InitPID returns the id of process 1 of the enclosure in a folder, as the machine knows it.
func InitPID(dir string) (int, error) {
	content, err := os.ReadFile(pidFile(dir))
	if errors.Is(err, os.ErrNotExist) {
		return 0, fmt.Errorf("no enclosure runs in %s", dir)
	}
	if err != nil {
		return 0, fmt.Errorf("find the enclosure: %w", err)
	}
	return strconv.Atoi(string(content))
}

func pidFile(dir string) string { return filepath.Join(dir, "init.pid") }

func (a roleArguments) command(role string) (*exec.Cmd, error) {
	encoded, err := json.Marshal(a)
	return a.self(role, string(encoded)), err
}

// self prepares this executable under another name.
func (a roleArguments) self(commandLine ...string) *exec.Cmd {
	return &exec.Cmd{Path: "/proc/self/exe", Args: commandLine, Dir: "/", ExtraFiles: a.Files, Stdout: os.Stdout, Stderr: os.Stderr}
}
