package histories

import (
	"context"
	"io"
	"strings"
	"time"

	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"

	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// terminal runs the plugin as an administrator, or as a user with the role edit.
type terminal struct {
	c      *kickCluster
	editor bool
}

func (t terminal) session(out io.Writer) *session.Session {
	return t.c.pluginSessionAs(role{editor: t.editor}, out)
}

// run returns all that a command prints. The command must not wait.
func (t terminal) run(command string) string {
	var out strings.Builder
	open := func(*genericclioptions.ConfigFlags, string) (*connection.Cluster, error) {
		return t.session(&out).Cluster, nil
	}
	arguments := append(strings.Fields(command), "--kick-namespace="+kickNamespace)
	kubectl.RunWith(quietCtx, open, "test", genericiooptions.IOStreams{Out: &out, ErrOut: &out}, arguments)
	return out.String()
}

// waitCommand is one of the two forms of the command wait.
type waitCommand func(context.Context, *session.Session, wait.Options) error

func waitForDB(ctx context.Context, s *session.Session, options wait.Options) error {
	return wait.ForSource(ctx, s, scan.Query{In: connection.SingleNamespace(namespace), Source: db}, options)
}

// waitFor returns the wait for one workload of the first namespace.
func waitFor(w *workload) waitCommand {
	return func(ctx context.Context, s *session.Session, options wait.Options) error {
		return wait.ForWorkloads(ctx, s, []workloads.Key{queueKey(w.key)}, connection.SingleNamespace(namespace), options)
	}
}

// wait runs a strict wait at its own pace, and interrupts it after some time.
func (t terminal) wait(form waitCommand, limit time.Duration) (output string, pauses []time.Duration, err error) {
	ctx, interrupt := context.WithCancel(quietCtx)
	defer interrupt()
	var out strings.Builder
	began := t.c.now
	err = form(ctx, t.session(&out), wait.Options{StartedAt: began, Strict: true, Sleep: func(_ context.Context, pause time.Duration) bool {
		if t.c.now.Sub(began) >= limit {
			interrupt()
			return false
		}
		pauses = append(pauses, pause)
		t.c.advance(pause)
		return true
	}})
	return out.String(), pauses, err
}
