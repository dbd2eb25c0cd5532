package testbed

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/kick-dev/kick/test/internal/loopback"
	"github.com/kick-dev/kick/test/internal/process"
)

// supervisor starts the components of a testbed and keeps their handles.
type supervisor struct {
	*site
	spawner *process.Spawner
	ports   loopback.Ports

	mu         sync.Mutex
	components map[string]*Component
}

// boot starts a component for the first time. It chooses other ports if another process takes one first.
func (s *supervisor) boot(ctx context.Context, name string, ports int, plan func(ports []int) launch) error {
	const attempts = 5
	var err error
	for range attempts {
		var chosen []int
		if chosen, err = s.ports.Several(ports); err != nil {
			return err
		}
		component := s.newComponent(name, plan(chosen))
		began := time.Now()
		if err = component.start(ctx); err == nil {
			s.add(component)
			s.progress("%-24s ready in %s", name, time.Since(began).Round(100*time.Millisecond))
			return nil
		}
		var failed *StartError
		if !errors.As(err, &failed) || !strings.Contains(failed.Tail, "address already in use") {
			return err
		}
	}
	return err
}

func (s *supervisor) newComponent(name string, l launch) *Component {
	return &Component{
		name: name,
		spec: process.Spec{
			Path: l.path,
			Args: l.args,
			Env:  append([]string{"HOME=" + s.options.Dir, "TMPDIR=" + os.TempDir(), "PATH=" + os.Getenv("PATH")}, l.env...),
			Dir:  s.options.Dir,
			Log:  filepath.Join(s.logDir(), name+".log"),
		},
		ready:   l.ready,
		spawner: s.spawner,
	}
}

func (s *supervisor) add(component *Component) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.components[component.name] = component
}

// Component returns the handle of a component, by one of the constants. It
// panics for a component that the testbed does not have.
func (s *supervisor) Component(name string) *Component {
	s.mu.Lock()
	defer s.mu.Unlock()
	component, ok := s.components[name]
	if !ok {
		panic(fmt.Sprintf("testbed has no component %q", name))
	}
	return component
}

// Components lists the components of the testbed.
func (s *supervisor) Components() []*Component {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []*Component
	for _, name := range slices.Sorted(maps.Keys(s.components)) {
		all = append(all, s.components[name])
	}
	return all
}

func (s *supervisor) progress(format string, arguments ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, _ = fmt.Fprintf(s.options.Out, format+"\n", arguments...)
}
