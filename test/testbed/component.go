package testbed

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/kick-dev/kick/test/internal/loopback"
	"github.com/kick-dev/kick/test/internal/process"
)

// Names of the components of a testbed.
const (
	Etcd              = "etcd"
	APIServer         = "kube-apiserver"
	ControllerManager = "kube-controller-manager"
	Scheduler         = "kube-scheduler"
	Kwok              = "kwok"
	CertManager       = "cert-manager"
	// SecondAPIServer exists once StartSecondAPIServer has succeeded.
	SecondAPIServer = "kube-apiserver-2"
)

const (
	// bootTimeout bounds the start of one component, on a busy machine.
	bootTimeout = 5 * time.Minute
	// componentGrace is the time that a component gets to end after SIGTERM.
	componentGrace = 15 * time.Second
	pollInterval   = 50 * time.Millisecond
)

// Component is a process of the control plane.
type Component struct {
	name    string
	spec    process.Spec
	ready   func(context.Context) error
	spawner *process.Spawner

	mu      sync.Mutex
	process *process.Process
}

// StartError reports why a component did not start.
type StartError struct {
	Component string
	// Log is the path of the component's log, Tail its last lines.
	Log  string
	Tail string
	Err  error
}

func (e *StartError) Error() string {
	return fmt.Sprintf("start %s: %v; last lines of %s:\n%s", e.Component, e.Err, e.Log, e.Tail)
}

func (e *StartError) Unwrap() error { return e.Err }

// Name is one of the names of components.
func (c *Component) Name() string { return c.name }

// Log is the path of the component's log.
func (c *Component) Log() string { return c.spec.Log }

// PID is the id of the current or last process.
func (c *Component) PID() int { return c.current().PID() }

// Running reports whether the process lives; a paused process does.
func (c *Component) Running() bool { return c.current().Alive() }

// Stop sends SIGTERM and waits until the process is gone. A paused process is
// resumed for that.
func (c *Component) Stop() {
	_ = c.Resume()
	c.current().Stop(componentGrace)
}

// Kill sends SIGKILL and waits until the process is gone.
func (c *Component) Kill() { c.current().Kill() }

// Pause freezes the process, so that it neither answers nor closes a
// connection.
func (c *Component) Pause() error { return c.current().Pause() }

// Resume ends a Pause.
func (c *Component) Resume() error { return c.current().Resume() }

// Start starts the component again, with the ports and data it had before, and
// waits until it is ready. It does nothing to a component that runs.
func (c *Component) Start(ctx context.Context) error {
	if c.Running() {
		return nil
	}
	return c.start(ctx)
}

func (c *Component) current() *process.Process {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.process
}

func (c *Component) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, bootTimeout)
	defer cancel()
	offset := fileSize(c.spec.Log)
	started, err := c.spawner.Start(c.spec)
	if err != nil {
		return fmt.Errorf("start %s: %w", c.name, err)
	}
	c.mu.Lock()
	c.process = started
	c.mu.Unlock()
	if err := c.awaitReady(ctx, started); err != nil {
		started.Kill()
		return &StartError{Component: c.name, Log: c.spec.Log, Tail: logTail(c.spec.Log, offset), Err: err}
	}
	return nil
}

func (c *Component) awaitReady(ctx context.Context, p *process.Process) error {
	ticker := time.NewTicker(pollInterval)
	defer ticker.Stop()
	for {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		err := c.ready(attempt)
		cancel()
		if err == nil {
			return nil
		}
		select {
		case <-p.Done():
			return fmt.Errorf("it exited with code %d", p.Exit().Code)
		case <-ctx.Done():
			return fmt.Errorf("not ready in time: %w", errors.Join(err, ctx.Err()))
		case <-ticker.C:
		}
	}
}

// launch is how to run a component, once its ports are known.
type launch struct {
	path string
	args []string
	// env adds variables, or replaces them.
	env   []string
	ready func(context.Context) error
}

// healthy returns a check of a health endpoint.
func healthy(url string) func(context.Context) error {
	return func(ctx context.Context) error { return loopback.Probe(ctx, url, nil) }
}

func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// logTail returns the last lines of a log after offset.
func logTail(path string, offset int64) string {
	file, err := os.Open(path)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = file.Close() }()
	if _, err := file.Seek(offset, io.SeekStart); err != nil {
		return err.Error()
	}
	return lastLines(file, 20)
}

// local is the address of a loopback port.
func local(port int) string { return loopback.Address(port) }
