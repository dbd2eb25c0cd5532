package histories

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	workloads "github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/credential"
	"github.com/kick-dev/kick/internal/core/sourceref"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
	"github.com/kick-dev/kick/test/histories/judge"
)

// waitForm stands for the arguments of a strict wait: a workload, secret/db, --expect, --changed-since, --old-value-file and --state.
type waitForm struct{ forWorkload, forSecret, byValue, byTime, searches, withState bool }

var waitForms = []waitForm{
	{forWorkload: true},
	{forSecret: true},
	{forSecret: true, byTime: true},
	{forSecret: true, byValue: true},
	{forSecret: true, byValue: true, searches: true},
	{searches: true},
	printedPipeline, printedPipeline,
}

// The user intervenes after patience, and gives up after waitTimeout.
const patience, waitTimeout = 90 * time.Second, 15 * time.Minute

// command is a command of the plugin. An error is the exit code 1.
type command func(context.Context, *session.Session, wait.Options) error

// run runs a command. The cluster goes on between its checks, which become rarer.
func (r *rotation) run(timeout time.Duration, do command) wait.Result {
	ctx, giveUp := context.WithCancel(quietCtx)
	defer giveUp()
	result := wait.Failed
	options := r.options()
	options.OnOutcome = func(outcome wait.Outcome) error {
		result = outcome.Result
		return nil
	}
	r.checks = nil
	intervene := sync.OnceFunc(func() { r.intervene(r.awaitedSources()) })
	options.Sleep = func(context.Context, time.Duration) bool {
		r.checks = append(r.checks, r.c.now)
		waited := r.c.now.Sub(options.StartedAt)
		if waited > timeout {
			result = wait.Interrupted
			giveUp()
			return false
		}
		if waited > patience {
			intervene()
		}
		r.c.advance(time.Second + waited)
		return true
	}
	var out strings.Builder
	err := do(ctx, r.session(&out), options)
	r.c.logf("the command ends: %s%v", out.String(), err)
	r.c.trace.printed(fmt.Sprint(out.String(), err))
	if err == nil {
		return wait.Verified
	}
	return result
}

// session lets the cluster go on during a check too, unless the plugin reads several namespaces at the same time.
func (r *rotation) session(out *strings.Builder) *session.Session {
	user := pluginClient{c: r.c, editor: r.editor}
	if len(r.namespaces) == 1 {
		user.afterPodList = func() { r.c.advance(300 * time.Millisecond) }
	}
	s := r.c.pluginSession(out)
	s.Client = user
	return s
}

func (r *rotation) options() wait.Options {
	options := wait.Options{StartedAt: r.c.now, Strict: !r.form.byValue} // --expect has to imply --strict.
	if r.form.byValue {
		options.Expected = scan.Expected{passwordKey: credential.Value(r.newValue)}
	}
	if r.form.byTime {
		options.Since = r.storedAt
		options.Keys = []string{passwordKey}
	}
	if r.form.searches {
		options.OldValue = must(credential.NewSearch(credential.Value(r.oldValueFile)))
	}
	options.StateFile = r.stateFile
	return options
}

// awaitedSources returns the sources whose older Pods block the wait.
func (r *rotation) awaitedSources() []sourceref.Source {
	if r.form.withState {
		return slices.DeleteFunc(r.copiesOf(allSources...), r.isUnrelated)
	}
	if r.form.searches || r.form.forWorkload {
		return r.copiesOf(allSources...)
	}
	return r.copiesOf(db)
}

func (r *rotation) waitForWorkload(w *workload) wait.Result {
	startedAt := r.c.now
	result := r.run(waitTimeout, func(ctx context.Context, s *session.Session, options wait.Options) error {
		return wait.ForWorkloads(ctx, s, []workloads.Key{w.key.queueKey()}, connection.SingleNamespace(w.key.namespace()), options)
	})
	if t := r.c.trace; result == wait.Verified {
		t.Deliveries = append(t.Deliveries, judge.Delivery{StartedAt: startedAt, At: r.c.now, Workload: t.stateOf(w)})
	}
	return result
}

func (r *rotation) waitForSource(timeout time.Duration) wait.Result {
	query := scan.Query{In: connection.Namespaces{Names: r.namespaces}}
	if r.form.forSecret {
		query.Source = db
	}
	result := r.run(timeout, func(ctx context.Context, s *session.Session, options wait.Options) error {
		return wait.ForSource(ctx, s, query, options)
	})
	if t := r.c.trace; result == wait.Verified {
		t.Revocations = append(t.Revocations, judge.Revocation{Rotation: r.asked(), At: r.c.now, All: t.allWithJobs()})
	}
	return result
}

// asked tells the judge what the wait is for.
func (r *rotation) asked() judge.Rotation {
	asked := judge.Rotation{StartedAt: r.storedAt, Key: passwordKey, New: r.newValue, Old: r.oldValue, ByValue: r.form.byValue}
	asked.LookedBefore = r.form.withState
	if r.form.forSecret {
		asked.Copies = namesOf(r.copiesOf(db))
	}
	if r.form.searches {
		asked.Searched = namesOf(r.copiesOf(allSources...))
	}
	return asked
}

func namesOf(sources []sourceref.Source) (names []string) {
	for _, name := range sources {
		names = append(names, name.String())
	}
	return names
}
