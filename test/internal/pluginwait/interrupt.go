// Package pluginwait shows that the plugin is still waiting when it names a cause, and says nothing about later checks. A short --timeout
// cannot show that, because on a slow machine it expires before the first check.
package pluginwait

import (
	"bytes"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/kick-dev/kick/internal/testing/prose"
)

// Interrupt runs the plugin until its output has matched all the regular expressions, and then interrupts it. It fails unless the plugin
// was still waiting. The command needs a context or a --timeout that ends it if a match never comes.
func Interrupt(plugin *exec.Cmd, patterns ...string) (stdout, stderr string, err error) {
	shared := &watcher{plugin: plugin, missing: slices.Clone(patterns)}
	out := &stream{watcher: shared}
	errOut := &stream{watcher: shared}
	plugin.Stdout = out
	plugin.Stderr = errOut
	if err := plugin.Run(); plugin.ProcessState == nil {
		return "", "", err
	}
	stdout = prose.Unwrapped(out.written.String())
	stderr = prose.Unwrapped(errOut.written.String())
	if plugin.ProcessState.ExitCode() != 1 || !strings.Contains(stderr, "interrupted while waiting") {
		err = fmt.Errorf("the plugin should print %q and keep waiting, but ended with %s:\n%s%s",
			patterns, plugin.ProcessState, stdout, stderr)
	}
	return stdout, stderr, err
}

// watcher interrupts the plugin when the last missing pattern matches.
type watcher struct {
	plugin  *exec.Cmd
	mutex   sync.Mutex
	missing []string
}

func (w *watcher) see(output string) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	if len(w.missing) == 0 {
		return
	}
	w.missing = slices.DeleteFunc(w.missing, func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(output) })
	if len(w.missing) == 0 {
		_ = w.plugin.Process.Signal(syscall.SIGTERM) // If the plugin has ended, Interrupt reports that.
	}
}

// stream is one of the plugin's two outputs.
type stream struct {
	watcher *watcher
	written bytes.Buffer
}

// Write implements io.Writer.
func (s *stream) Write(chunk []byte) (int, error) {
	s.written.Write(chunk)
	s.watcher.see(prose.Unwrapped(s.written.String()))
	return len(chunk), nil
}
