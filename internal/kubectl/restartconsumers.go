package kubectl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	watchtools "k8s.io/client-go/tools/watch"
	"k8s.io/client-go/util/workqueue"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/core/instant"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/stored"
	"github.com/kick-dev/kick/internal/core/words"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// parallelRequests is how many restarts are requested at the same time. KICK's concurrency limits decide how many run.
const parallelRequests = 16

// readPatience is how long a restart waits for KICK to read the last write of the source.
const readPatience = inspect.AssumeReadAfter + 5*time.Second

// consumerRestart restarts the workloads that have an old value of a source.
type consumerRestart struct {
	*session
	options restartOptions
	query   scan.Query
	// left says, by namespace and consumer, why the command could not restart the consumer.
	left map[string]string
	// mistake names the copies that lack the source or a key, nil for none.
	mistake error
}

// consumer is an owner of Pods in some namespace.
type consumer struct {
	scan.Consumer
	namespace string
}

func (c consumer) key() string { return c.namespace + ": " + c.Owner }

// terminates reports whether the only stale Pods are shutting down within their grace period.
func (c consumer) terminates() bool { return c.Target == nil && c.Restart.Automatic }

func restartConsumers(ctx context.Context, s *session, options restartOptions, arguments []string) error {
	query, err := options.source(arguments)
	if err != nil {
		return err
	}
	query.In = options.namespaces.chosen(s.Namespace)
	query.WrittenBy = s.Now()
	query.Rotation.Keys = options.keys
	r := &consumerRestart{session: s, options: options, query: query, left: map[string]string{}}
	return r.run(ctx)
}

func (r *consumerRestart) run(ctx context.Context) error {
	report, err := r.scanOnceRead(ctx)
	if err != nil {
		return err
	}
	if err := r.checkQuestion(report); err != nil {
		return err
	}
	var targets []consumer
	for _, c := range notUpToDate(report) {
		switch {
		case c.Target != nil:
			targets = append(targets, c)
		case c.Restart.Automatic:
			r.say("%s: %s", c.namespace, c.Sentence())
		default:
			r.left[c.key()] = c.namespace + ": " + c.Sentence()
		}
	}
	if len(targets) > 0 && !r.options.dryRun {
		r.awaitNextSecond(ctx, report)
	}
	restarts, err := r.askAll(ctx, targets)
	if err != nil {
		return err
	}
	var failures error
	if r.options.wait && !r.options.dryRun {
		limited, cancel := watchtools.ContextWithOptionalTimeout(ctx, max(r.options.timeout, 0))
		defer cancel()
		failures = awaitRestarts(limited, r.session, restarts, 0)
		report, err = r.scanAgain(ctx)
		for err == nil && slices.ContainsFunc(notUpToDate(report), consumer.terminates) && pause(limited, pollInterval) {
			report, err = r.scanAgain(ctx)
		}
		if err != nil {
			return errors.Join(failures, err)
		}
		r.noteWhatIsLeft(report)
	}
	return errors.Join(failures, r.mistake, r.conclude(report, len(targets), len(restarts)))
}

// scanOnceRead scans until KICK has read the write that the user has just made.
func (r *consumerRestart) scanOnceRead(ctx context.Context) (*scan.Report, error) {
	unread := func(source scan.Source) bool { return source.Rotation.Unread != "" }
	for announced := false; ; announced = true {
		report, err := scan.Run(ctx, r.Cluster, r.query)
		if err != nil || !slices.ContainsFunc(report.Sources, unread) || r.Now().After(r.query.WrittenBy.Add(readPatience)) {
			return report, err
		}
		if !announced {
			r.remark("Waiting for KICK to read the last write to %s.", r.query.Source.Entry())
		}
		pause(ctx, pollInterval)
	}
}

// awaitNextSecond lets the second of the last write pass. The timestamp of a Pod from that second would not show that it has the new value.
func (r *consumerRestart) awaitNextSecond(ctx context.Context, report *scan.Report) {
	var last time.Time
	for _, source := range report.Sources {
		last = instant.Latest(last, source.Time())
	}
	pause(ctx, min(time.Second, last.Truncate(time.Second).Add(time.Second).Sub(r.Now())))
}

// checkQuestion fails for a misspelt source or key. If only some copies lack the source or the key, the others are still restarted.
func (r *consumerRestart) checkQuestion(report *scan.Report) error {
	usable := false
	var mistakes []error
	for _, source := range report.Sources {
		if mistake := keyMistake(&source); mistake != "" {
			mistakes = append(mistakes, errors.New(mistake))
		} else if !source.Missing {
			usable = true
		}
	}
	mistake := errors.Join(append(mistakes, checkExists(r.query, report))...)
	if mistake != nil && usable {
		r.mistake = mistake
		return nil
	}
	return mistake
}

func notUpToDate(report *scan.Report) (consumers []consumer) {
	for _, source := range report.Sources {
		for _, c := range source.Consumers {
			if c.State != scan.UpToDate {
				consumers = append(consumers, consumer{c, source.Namespace})
			}
		}
	}
	slices.SortFunc(consumers, func(a, b consumer) int { return strings.Compare(a.key(), b.key()) })
	return consumers
}

// askAll requests the restarts, and returns those that will run without further help.
func (r *consumerRestart) askAll(ctx context.Context, targets []consumer) (restarts []asked, err error) {
	var policies []policy.Policy
	unseen := false
	for _, c := range targets {
		policies = append(policies, c.Target.Scope.Policies...)
		unseen = unseen || c.Target.PoliciesUnseen
	}
	writer, err := newRequester(ctx, r.session, r.options, policies, unseen)
	if err != nil {
		return nil, err
	}
	results, refusals := make([]asked, len(targets)), make([]error, len(targets))
	workqueue.ParallelizeUntil(ctx, parallelRequests, len(targets), func(i int) {
		target := targets[i].Target
		results[i], refusals[i] = writer.ask(ctx, target.Workload, target.Scope, alreadyRestarting(target))
	})
	answers, deadline := make([]restartAnswer, len(targets)), r.Now().Add(answerPatience)
	workqueue.ParallelizeUntil(ctx, parallelRequests, len(targets), func(i int) {
		if refusals[i] == nil {
			answers[i] = results[i].answer(ctx, r.session, r.options.dryRun, deadline)
		}
	})
	if ctx.Err() != nil {
		return nil, errors.New("interrupted while requesting the restarts; run the command again to request the rest")
	}
	hint := false
	for i, c := range targets {
		if refusals[i] != nil {
			r.left[c.key()] = fmt.Sprintf("%s: the restart was refused: %v", c.key(), refusals[i])
			continue
		}
		a := results[i]
		a.name = nameIn(r.query.In, c.Target.Workload.Key)
		hint = hint || answers[i].overridable
		if why := r.whyBlocked(c, a, answers[i]); why != "" {
			r.left[c.key()] = why
			continue
		}
		a.report(r.console, answers[i])
		restarts = append(restarts, a)
		if c.Target.Workload.Rollout().Partial {
			r.left[c.key()] = c.key() + ": its rolling update partition keeps old Pods; to fix: lower the partition"
		}
	}
	if installed, _ := r.Manager(ctx); hint && !installed.WithoutWebhooks() {
		r.say("%s", overrideHint(installed))
	}
	return restarts, nil
}

// whyBlocked says why a restart will not replace the Pods of a consumer without further help, and is empty if it will. Without an
// override, the user expects the restart to wait for the policies.
func (r *consumerRestart) whyBlocked(c consumer, a asked, answer restartAnswer) string {
	begun := a.existed && !stored.WishWaits(a.request)
	switch {
	case begun && !stored.Restarting(&a.request.Status) && !c.Restart.Automatic:
		return c.namespace + ": " + c.Sentence()
	case c.Target.Workload.Rollout().Paused:
		return fmt.Sprintf("%s: the restart waits, because the Deployment is paused; to fix: kubectl rollout resume %s -n %s",
			c.key(), c.Owner, c.namespace)
	case answer.needsAction && r.options.override:
		return c.key() + ": " + answer.text
	default:
		return ""
	}
}

// alreadyRestarting makes a second run restart nothing again.
func alreadyRestarting(target *scan.Target) suffices {
	return func(present *v1alpha1.KickRequest, wanted *v1alpha1.ManualRestart) bool {
		if target.Restarted(&present.Status) {
			return true
		}
		return stored.WishWaits(present) && bypassesAsMuch(present.Spec.Manual, wanted)
	}
}

func (r *consumerRestart) scanAgain(ctx context.Context) (*scan.Report, error) {
	return acrossOutages(ctx, r.console, func(ctx context.Context) (*scan.Report, error) { return scan.Run(ctx, r.Cluster, r.query) })
}

// noteWhatIsLeft replaces the forecast by the consumers that still have an old value after the restarts.
func (r *consumerRestart) noteWhatIsLeft(report *scan.Report) {
	forecast := r.left
	r.left = map[string]string{}
	for _, c := range notUpToDate(report) {
		r.left[c.key()] = cmp.Or(forecast[c.key()], c.namespace+": "+c.Sentence())
	}
}

// conclude ends with what the command could not do.
func (r *consumerRestart) conclude(report *scan.Report, targets, restarts int) error {
	name := r.query.Source.Entry()
	var left []string
	for _, key := range slices.Sorted(maps.Keys(r.left)) {
		left = append(left, r.left[key])
	}
	left = slices.Concat(left, report.Unseen, report.Warnings)
	workloads := words.Count(restarts, "workload", "workloads")
	switch {
	case targets == 0 && len(left) == 0:
		r.say("%s: nothing to restart: no workload in %s has an old value", name, report.In.Any())
		for _, source := range report.Sources[:min(len(report.Sources), mostFailures)] {
			r.say("%s in namespace %s: %s", name, source.Namespace, source.Age(report.Now))
		}
		r.say("If the new value is not in the %s yet, run this command again once it is.", r.query.Source.Kind)
	case restarts == 0:
	case r.options.dryRun:
		r.say("%s: %s would restart (dry run)", name, workloads)
	case r.options.wait && len(left) == 0:
		r.say("%s: %s restarted", name, workloads)
	case !r.options.wait:
		r.say("%s: %s will restart; to follow, run: kubectl kick wait %[1]s %[3]s --strict", name, workloads, report.In.Flags())
	}
	if len(left) == 0 {
		return nil
	}
	lines := []string{"these consumers of " + name + " may keep the old value:"}
	for _, line := range left {
		lines = append(lines, "  "+text.Flat(line))
	}
	return errors.New(strings.Join(lines, "\n"))
}
