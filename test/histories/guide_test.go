package histories

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
)

// guide is a user who rotates the Secret of a scenario with the pipeline of docs/rotation.md, one command at a time.
type guide struct {
	*rotation
	// output is what the last command has printed.
	output strings.Builder
}

// scanBeforeRotation runs the first command of the pipeline.
func (s *scenario) scanBeforeRotation() *guide {
	s.c.put(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: namespace}})
	old := s.c.content(db).data[passwordKey]
	g := &guide{rotation: &rotation{
		rotationPlan: rotationPlan{namespaces: []string{namespace}, form: printedPipeline},
		c:            s.c, oldValue: old, oldValueFile: old, stateFile: filepath.Join(s.TempDir(), "rotation.json"),
	}}
	options := g.options()
	options.Expected = nil
	report, err := wait.Prepare(quietCtx, s.c.pluginSession(&g.output), scan.Query{In: connection.SingleNamespace(namespace)}, options)
	if err != nil {
		s.Fatalf("%s\nthe scan fails: %v", s.c.recentLog(), err)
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

func (s *scenario) expectRevocation(g *guide) {
	s.Helper()
	if !g.mayRevokeWithin(time.Hour) {
		s.Fatalf("%s\nthe wait does not exit with 0", s.c.recentLog())
	}
}

func (s *scenario) expectNoRevocation(g *guide, says string) {
	s.Helper()
	if g.mayRevokeWithin(time.Hour) || !strings.Contains(g.output.String(), says) {
		s.Fatalf("%s\nthe wait should go on, and say %q", s.c.recentLog(), says)
	}
}
