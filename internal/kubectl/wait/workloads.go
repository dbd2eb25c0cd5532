package wait

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// workloadsWait waits for several workloads. The failure of one does not end the wait for the others.
type workloadsWait struct {
	*session.Session
	options           Options
	namespaces        connection.Namespaces
	multipleWorkloads bool
	inspectors        map[string]*inspect.Inspector
	pending           []*waiter
	failures          []error
}

// ForWorkloads waits until the Pods of each workload are up to date. namespaces are the namespaces that the command works in.
func ForWorkloads(ctx context.Context, s *session.Session, keys []workload.Key, namespaces connection.Namespaces, options Options) error {
	g := &workloadsWait{
		Session: s, options: options, namespaces: namespaces, multipleWorkloads: len(keys) > 1, inspectors: map[string]*inspect.Inspector{},
	}
	for _, key := range keys {
		g.fail(key, g.add(ctx, key))
	}
	for g.poll(ctx); len(g.pending) > 0 && session.Sleep(ctx, session.PollInterval); {
		g.poll(ctx)
	}
	for _, w := range g.pending {
		g.failures = append(g.failures, waitStoppedError(ctx, g.name(w.key), w.lastLine))
	}
	if more := len(g.failures) - maxReportedFailures; more > 0 {
		g.failures = append(g.failures[:maxReportedFailures], fmt.Errorf("and %d more", more))
	}
	return errors.Join(g.failures...)
}

// add begins the wait for a workload, or for the Rollout that has all its Pods.
func (g *workloadsWait) add(ctx context.Context, key workload.Key) error {
	if g.inspectors[key.Namespace] == nil {
		if err := checkWatched(ctx, g.Cluster, key.Namespace); err != nil {
			return err
		}
		inspector, err := inspect.New(ctx, g.Cluster, key.Namespace)
		if err != nil {
			return err
		}
		g.inspectors[key.Namespace] = inspector
	}
	w := &waiter{
		cluster: g.Cluster, inspector: g.inspectors[key.Namespace], key: key, startedAt: g.options.StartedAt, since: g.options.Since,
	}
	if err := w.start(ctx); err != nil {
		return err
	}
	if key != w.key {
		g.PrintLine("%s only supplies the Pod template of %s, so this command waits for %[2]s", g.name(key), w.key.ID().String())
	}
	if !slices.ContainsFunc(g.pending, func(other *waiter) bool { return other.key == w.key }) {
		g.pending = append(g.pending, w)
	}
	return nil
}

// poll checks each open workload once, and prints what is new.
func (g *workloadsWait) poll(ctx context.Context) {
	g.pending = slices.DeleteFunc(g.pending, func(w *waiter) bool {
		seen, err := session.RetryWhileUnavailable(ctx, g.Console, w.check)
		switch {
		case ctx.Err() != nil:
			return false
		case err != nil:
			g.fail(w.key, err)
		case seen.done:
			g.fail(w.key, seen.printSummary(g.Session, g.name(w.key), g.options.StartedAt, g.options.Strict))
		case seen.line != w.lastLine && g.multipleWorkloads:
			g.PrintLine("%s: %s", g.name(w.key), seen.line)
		case seen.line != w.lastLine:
			g.PrintLine("%s", seen.line)
		}
		w.lastLine = seen.line
		return seen.done || err != nil
	})
}

// fail records the error of a workload, if there is one. It shows at once, since the wait for the others may be long.
func (g *workloadsWait) fail(key workload.Key, err error) {
	if err == nil {
		return
	}
	if g.multipleWorkloads {
		g.PrintLine("%s: failed: %v", g.name(key), err)
	}
	if g.namespaces.Single() == "" {
		err = fmt.Errorf("namespace %s: %w", key.Namespace, err)
	}
	g.failures = append(g.failures, err)
}

func (g *workloadsWait) name(key workload.Key) string {
	return selection.DisplayName(g.namespaces, key)
}

func waitStoppedError(ctx context.Context, name, last string) error {
	if last == "" {
		return fmt.Errorf("%s waiting for %s before the first check finished", session.StopReason(ctx), name)
	}
	return fmt.Errorf("%s waiting for %s; this does not cancel any restart; last state: %s", session.StopReason(ctx), name, last)
}
