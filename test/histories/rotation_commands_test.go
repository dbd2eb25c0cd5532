package histories

import (
	"context"
	"fmt"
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

// passwordKey is the key of the Secret db that a rotation replaces.
const passwordKey = "a"

// rotation is a user who replaces a password in some namespaces, and asks the plugin whether the old one can be revoked.
type rotation struct {
	c          *kickCluster
	namespaces []string
	form       waitForm
	editor     bool
	// onImpatience is what the user does about a wait that takes long. It may be nil.
	onImpatience func()

	oldValue, newValue string
	// oldValueFile is the content of --old-value-file, and stateFile the path of --state.
	oldValueFile, stateFile string
	// storedAt is the time of the first write of the new value.
	storedAt time.Time
	// checks are the times at which the last command has gone on waiting.
	checks []time.Time
}

// waitForm stands for the arguments of a strict wait: a workload, secret/db, --expect, --changed-since, --old-value-file and --state.
type waitForm struct{ forWorkload, forSecret, byValue, byTime, searches, withState bool }

// printedPipeline is that of docs/rotation.md: scan, store the new value, and wait.
var printedPipeline = waitForm{forSecret: true, byValue: true, searches: true, withState: true}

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
	intervene := sync.OnceFunc(r.onImpatience)
	options.Sleep = func(context.Context, time.Duration) bool {
		r.checks = append(r.checks, r.c.now)
		waited := r.c.now.Sub(options.StartedAt)
		if waited > timeout {
			result = wait.Interrupted
			giveUp()
			return false
		}
		if waited > patience && r.onImpatience != nil {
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
	user := pluginClient{c: r.c, role: role{editor: r.editor}}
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

func (r *rotation) waitForWorkload(w *workload) wait.Result {
	startedAt := r.c.now
	result := r.run(waitTimeout, func(ctx context.Context, s *session.Session, options wait.Options) error {
		return wait.ForWorkloads(ctx, s, []workloads.Key{queueKey(w.key)}, connection.SingleNamespace(w.key.namespace()), options)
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

func (r *rotation) set(name sourceref.Source, value string) {
	r.c.write(name, r.contentWith(name, value))
}

func (r *rotation) contentWith(name sourceref.Source, value string) map[string]string {
	data := r.c.previousContent(name, 0)
	data[passwordKey] = value
	return data
}

// copiesOf returns the sources of some names in all namespaces of the rotation.
func (r *rotation) copiesOf(names ...sourceref.Source) (copies []sourceref.Source) {
	for _, in := range r.namespaces {
		for _, name := range names {
			copies = append(copies, copyIn(in, name))
		}
	}
	return copies
}

func uriWith(password string) string { return "postgres://shop:" + password + "@db" }
