// Package truth is the folder through which containers tell the specs what they really read, and the specs send them signals. Nothing in it
// passes through Kubernetes.
package truth

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// A container finds the folder and its value in these places.
const (
	Mounted       Folder = "/truth"
	ValueVariable        = "value"
	ValueFile            = "/in/" + ValueVariable
)

// The variables that tell a container who it is.
const (
	WorkloadVariable = "WORKLOAD"
	PodVariable      = "POD"
)

// Directory is the value of a container that found a directory in place of its file.
const Directory = "(a directory)"

// LivenessPort accepts connections until a container hangs.
const LivenessPort = 8080

// Folder is the path of the folder.
type Folder string

// Run is one start of a container.
type Run struct {
	Workload string
	Pod      string
	// Value is what the container read at its start.
	Value string
	// Running is true while its process lives.
	Running bool `json:"-"`
}

// Record logs a run. The run counts as running while the returned file is open, so even a killed process ends it.
func (f Folder) Record(run Run) (*os.File, error) {
	file, err := os.CreateTemp(string(f), "draft-")
	if err != nil {
		return nil, fmt.Errorf("record a run: %w", err)
	}
	name := f.path(fmt.Sprintf("%d-%s.run", time.Now().UnixNano(), run.Pod))
	err = errors.Join(syscall.Flock(int(file.Fd()), syscall.LOCK_EX), json.NewEncoder(file).Encode(run), os.Rename(file.Name(), name))
	if err != nil {
		return nil, fmt.Errorf("record a run: %w", err)
	}
	return file, nil
}

// Runs lists all runs, oldest first.
func (f Folder) Runs() ([]Run, error) {
	names, err := filepath.Glob(f.path("*.run"))
	runs := make([]Run, len(names))
	for i, name := range names {
		err = errors.Join(err, runs[i].read(name))
	}
	return runs, err
}

func (r *Run) read(name string) error {
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	r.Running = errors.Is(syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB), syscall.EWOULDBLOCK)
	return json.NewDecoder(file).Decode(r)
}

// Signal is a message between a spec and its containers.
type Signal string

const (
	// Crash makes one container exit with an error.
	Crash Signal = "crash"
	// Hang makes one container fail its liveness probe and ignore SIGTERM.
	Hang Signal = "hang"
	// Terminating is the answer of a hung container to SIGTERM.
	Terminating Signal = "terminating"
	// Refreshed is a hung container's report that the kubelet has refreshed its volume.
	Refreshed Signal = "refreshed"
	// EndHook lets all hooks end.
	EndHook Signal = "end-hook"
)

// CrashLoop makes each run of one Pod exit with an error.
func CrashLoop(pod string) Signal { return Signal("crash-loop-" + pod) }

// Send sets a signal.
func (f Folder) Send(signal Signal) error { return os.WriteFile(f.path(string(signal)), nil, 0o644) }

// Has reports whether a signal is set.
func (f Folder) Has(signal Signal) bool {
	_, err := os.Stat(f.path(string(signal)))
	return err == nil
}

// Take clears a signal, and reports whether it was set.
func (f Folder) Take(signal Signal) bool { return os.Remove(f.path(string(signal))) == nil }

func (f Folder) path(name string) string { return filepath.Join(string(f), name) }

// Typo is a value with which the application exits at its start.
const Typo = "typo"

// Rejected is a value with which the application exits after two seconds.
const Rejected = "rejected"
