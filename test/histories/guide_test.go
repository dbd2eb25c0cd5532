package histories

import (
	"cmp"
	"context"
	"io"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
)

// guide is a user who rotates the Secret db with the pipeline of docs/rotation.md, one command at a time.
type guide struct {
	*rotation
	// output is what the last command has printed.
	output strings.Builder
}

// startGuide runs the first command of the pipeline, which writes its state file into a directory.
func (c *kickCluster) startGuide(directory string) *guide {
	c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	old := c.content(db).data[passwordKey]
	g := &guide{rotation: &rotation{
		c: c, namespaces: []string{namespace}, form: printedPipeline,
		oldValue: old, oldValueFile: old, stateFile: filepath.Join(directory, "rotation.json"),
	}}
	options := g.options()
	options.Expected = nil
	report, err := wait.Prepare(quietCtx, c.pluginSession(&g.output), scan.Query{In: connection.SingleNamespace(namespace)}, options)
	if err != nil {
		c.fatalf("the scan fails: %v", err)
	}
	must(report, report.WriteTable(&g.output, false))
	return g
}

// storeValue writes a new password, which the next wait expects.
func (g *guide) storeValue(value string) {
	g.c.advance(2500 * time.Millisecond)
	g.storedAt = cmp.Or(g.storedAt, g.c.now)
	g.newValue = contentMark + "-" + value
	g.set(db, g.newValue)
}

// mayRevokeWithin runs the wait, and reports whether it exits with 0. Its checks become rarer.
func (g *guide) mayRevokeWithin(timeout time.Duration) bool {
	ctx, giveUp := context.WithCancel(quietCtx)
	defer giveUp()
	options := g.options()
	options.Sleep = func(context.Context, time.Duration) bool {
		waited := g.c.now.Sub(options.StartedAt)
		if waited >= timeout {
			giveUp()
			return false
		}
		g.c.advance(min(2*time.Second+waited, timeout-waited))
		return true
	}
	g.output.Reset()
	err := wait.ForSource(ctx, g.c.pluginSession(&g.output), scan.Query{In: connection.SingleNamespace(namespace), Source: db}, options)
	g.c.logf("the wait ends: %s%v", g.output.String(), err)
	t := g.c.trace
	t.printed(g.output.String())
	if err == nil {
		t.Revocations = append(t.Revocations, judge.Revocation{Rotation: g.asked(), At: g.c.now, All: t.allWithJobs()})
	}
	return err == nil
}

// waitStrictlyFor runs wait --strict for a workload, and gives up before the user would intervene.
func (g *guide) waitStrictlyFor(w *workload) wait.Result {
	return g.run(time.Minute, func(ctx context.Context, s *session.Session, options wait.Options) error {
		options.Strict = true
		return wait.ForWorkloads(ctx, s, []workloads.Key{queueKey(w.key)}, connection.SingleNamespace(namespace), options)
	})
}

// scanAgainFor runs the scan of a retry, which has kept the state file.
func (g *guide) scanAgainFor(oldValue string) error {
	g.oldValueFile = oldValue
	options := g.options()
	options.Expected = nil
	_, err := wait.Prepare(quietCtx, g.c.pluginSession(io.Discard), scan.Query{In: connection.SingleNamespace(namespace)}, options)
	return err
}
