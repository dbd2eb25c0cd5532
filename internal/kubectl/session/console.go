package session

import (
	"io"
	"sync"

	"k8s.io/cli-runtime/pkg/genericiooptions"

	"github.com/kick-dev/kick/internal/kubectl/text"
)

// Console is the user's terminal. It ignores write errors, because it has nowhere to report them.
type Console struct{ genericiooptions.IOStreams }

// PrintLine writes a line to standard output.
func (c Console) PrintLine(format string, args ...any) { text.NewWriter(c.Out).Line(format, args...) }

// PrintParts writes each part of a message on a line of its own.
func (c Console) PrintParts(message string) { text.NewWriter(c.Out).Hanging("", message) }

// PrintErrLine writes a line to standard error.
func (c Console) PrintErrLine(format string, args ...any) {
	text.NewWriter(c.ErrOut).Line(format, args...)
}

// Synchronized returns a console that several goroutines may write to.
func (c Console) Synchronized() Console {
	var mutex sync.Mutex
	c.Out = lockedWriter{c.Out, &mutex}
	c.ErrOut = lockedWriter{c.ErrOut, &mutex}
	return c
}

type lockedWriter struct {
	out   io.Writer
	mutex *sync.Mutex
}

// Write implements io.Writer.
func (w lockedWriter) Write(written []byte) (int, error) {
	w.mutex.Lock()
	defer w.mutex.Unlock()
	return w.out.Write(written)
}

// ClusterFlags implements text.Terminal.
func (w lockedWriter) ClusterFlags() text.ClusterFlags { return text.FlagsOf(w.out) }
