package restart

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
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/advice"
	"github.com/kick-dev/kick/internal/core/policy"
	"github.com/kick-dev/kick/internal/core/requeststatus"
	"github.com/kick-dev/kick/internal/core/textutil"
	"github.com/kick-dev/kick/internal/core/timeutil"
	"github.com/kick-dev/kick/internal/kubectl/replacement"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/text"
)

// parallelRequests is how many restarts are requested at the same time. KICK's concurrency limits decide how many run.
const parallelRequests = 16

// maxListedCopies limits the copies of a source that the summary lists.
const maxListedCopies = 20

// consumerRestart restarts the workloads that have an old value of a source.
type consumerRestart struct {
	*session.Session
	options   Options
	query     scan.Query
	startedAt time.Time
	// notRestarted says, by namespace and consumer, why the command could not restart the consumer.
	notRestarted map[string]string
	// inputErr names the copies of the source that are missing or lack a key, nil for none.
	inputErr error
}

// consumer is an owner of Pods in some namespace.
type consumer struct {
	scan.Consumer
	namespace string
}

func (c consumer) key() string { return c.namespace + ": " + c.Owner }

// onlyTerminatingPods reports whether the only stale Pods are terminating within their grace period.
func (c consumer) onlyTerminatingPods() bool { return c.Target == nil && c.Restart.Automatic }

// Consumers restarts the workloads that have an old value of the Secret or ConfigMap that the query names.
func Consumers(ctx context.Context, s *session.Session, options Options, query scan.Query) error {
	query.BeforeRevocation = true
	if options.Wait && options.Timeout > 0 {
		query.ReadDeadline = s.Now().Add(options.Timeout)
	}
	r := &consumerRestart{Session: s, options: options, query: query, startedAt: s.Now(), notRestarted: map[string]string{}}
	return r.run(ctx)
}

func (r *consumerRestart) run(ctx context.Context) error {
	report, err := scan.RunAfterRead(ctx, r.Session, r.query)
	if err != nil {
		return err
	}
	if err := r.validateQuery(report); err != nil {
		return err
	}
	report.Advise(ctx, r.Cluster, scan.Shown(report.AwaitingUser()))
	var targets []consumer
	for _, c := range notUpToDate(report) {
		switch {
		case c.Target != nil:
			targets = append(targets, c)
		case c.Restart.Automatic:
			r.PrintLine("%s: %s", c.namespace, c.Message())
		default:
			r.notRestarted[c.key()] = c.namespace + ": " + c.Message()
		}
	}
	if len(targets) > 0 && !r.options.DryRun {
		r.waitForNextSecond(ctx, report)
	}
	restarts, err := r.requestRestarts(ctx, targets)
	if err != nil {
		return err
	}
	var failures error
	if r.options.Wait && !r.options.DryRun {
		waitCtx, cancel := watchtools.ContextWithOptionalTimeout(ctx, r.options.timeLeft(r.Now().Sub(r.startedAt)))
		defer cancel()
		failures = waitForRestarts(waitCtx, r.Session, restarts, 0)
		report, err = r.rescan(ctx)
		terminating := func() bool { return slices.ContainsFunc(notUpToDate(report), consumer.onlyTerminatingPods) }
		for err == nil && terminating() && session.Sleep(waitCtx, session.PollInterval) {
			report, err = r.rescan(ctx)
		}
		if err != nil {
			return errors.Join(failures, err)
		}
		report.Advise(ctx, r.Cluster, scan.Shown(report.AwaitingUser()))
		r.updateNotRestarted(report)
	}
	return errors.Join(failures, r.inputErr, r.printSummary(report, len(targets), len(restarts)))
}

// waitForNextSecond sleeps until the second of the last write is over. Pod timestamps have whole seconds, so KICK could not verify that a
// Pod from that second has the new value.
func (r *consumerRestart) waitForNextSecond(ctx context.Context, report *scan.Report) {
	var last time.Time
	for _, source := range report.Sources {
		last = timeutil.Latest(last, source.Time())
	}
	session.Sleep(ctx, min(time.Second, last.Truncate(time.Second).Add(time.Second).Sub(r.Now())))
}

// validateQuery fails for a misspelt source or key. If only some namespaces lack the source or the key, the consumers in the other
// namespaces are still restarted.
func (r *consumerRestart) validateQuery(report *scan.Report) error {
	usable := false
	var inputErrs []error
	for _, source := range report.Sources {
		if inputErr := selection.InvalidKeyMessage(&source); inputErr != "" {
			inputErrs = append(inputErrs, errors.New(inputErr))
		} else if !source.Missing {
			usable = true
		}
	}
	inputErr := errors.Join(append(inputErrs, selection.CheckExists(r.query, report))...)
	if inputErr != nil && usable {
		r.inputErr = inputErr
		return nil
	}
	return inputErr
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

// requestRestarts requests the restarts, and returns those that will run without an action by the user.
func (r *consumerRestart) requestRestarts(ctx context.Context, targets []consumer) (restarts []requestedRestart, err error) {
	var policies []policy.Policy
	var workloads []*workload.Workload
	forbidden := false
	for _, c := range targets {
		workloads = append(workloads, c.Target.Workload)
		policies = append(policies, c.Target.Policy.Policies...)
		forbidden = forbidden || c.Target.PoliciesForbidden
	}
	if r.options.Override {
		warnOfPrice(ctx, r.Session, workloads)
	}
	writer, err := newRequester(ctx, r.Session, r.options, policies, forbidden)
	if err != nil {
		return nil, err
	}
	results := make([]requestedRestart, len(targets))
	requestErrs := make([]error, len(targets))
	workqueue.ParallelizeUntil(ctx, parallelRequests, len(targets), func(i int) {
		target := targets[i].Target
		results[i], requestErrs[i] = writer.requestRestart(ctx, target.Workload, target.Policy, alreadyRestarting(target))
	})
	forecasts := make([]restartForecast, len(targets))
	deadline := r.Now().Add(r.options.timeForDecisions(r.Now().Sub(r.startedAt)))
	workqueue.ParallelizeUntil(ctx, parallelRequests, len(targets), func(i int) {
		if requestErrs[i] == nil {
			forecasts[i] = results[i].waitForForecast(ctx, r.Session, r.options.DryRun, deadline)
		}
	})
	if ctx.Err() != nil {
		return nil, errors.New("interrupted while requesting the restarts; run the command again to request the rest")
	}
	hint := false
	for i, c := range targets {
		if requestErrs[i] != nil {
			r.notRestarted[c.key()] = fmt.Sprintf("%s: the restart was refused: %v", c.key(), requestErrs[i])
			continue
		}
		restart := results[i]
		restart.name = selection.DisplayName(r.query.In, c.Target.Workload.Key)
		hint = hint || forecasts[i].overridable
		if message := r.blockedMessage(c, restart, forecasts[i]); message != "" {
			r.notRestarted[c.key()] = message
			continue
		}
		restart.print(r.Console, forecasts[i])
		restarts = append(restarts, restart)
		if c.Target.Workload.RolloutState().Partitioned {
			r.notRestarted[c.key()] = textutil.JoinParts(c.key()+": its rolling update partition keeps old Pods",
				replacement.LowerPartition.Pointer(advice.In(c.namespace, c.Owner)).String())
		}
	}
	if installed, _ := r.Manager(ctx); hint && !installed.WithoutWebhooks() {
		r.PrintLine("%s", overrideHint(installed))
	}
	return restarts, nil
}

// blockedMessage says why a restart will not replace the Pods of a consumer without an action by the user, and is empty if it will. Without
// an override, the user expects the restart to wait for the policies.
func (r *consumerRestart) blockedMessage(c consumer, restart requestedRestart, forecast restartForecast) string {
	started := restart.existed && !requeststatus.ManualRestartPending(restart.request)
	switch {
	case started && !requeststatus.Restarting(&restart.request.Status) && !c.Restart.Automatic:
		return c.namespace + ": " + c.Message()
	case c.Target.Workload.RolloutState().Paused:
		return c.key() + ": the restart waits, because the Deployment is paused; " +
			replacement.Resume.Pointer(advice.In(c.namespace, c.Owner)).String()
	case c.Target.BlockingPod != "":
		return fmt.Sprintf("%s: its controller replaces no Pod while Pod %s is not ready; %s",
			c.key(), c.Target.BlockingPod,
			advice.Delete.On(advice.In(c.namespace, "pod/"+c.Target.BlockingPod), "once its image and the values are right"))
	case forecast.stalled, forecast.needsAction && r.options.Override:
		return c.key() + ": " + forecast.text
	default:
		return ""
	}
}

// alreadyRestarting keeps a second run of the command from repeating a restart.
func alreadyRestarting(target *scan.Target) alreadyRequestedFunc {
	return func(existing *v1alpha1.KickRequest, wanted *v1alpha1.ManualRestart) bool {
		if target.Restarted(&existing.Status) {
			return true
		}
		return requeststatus.ManualRestartPending(existing) && hasAllOverrides(existing.Spec.Manual, wanted)
	}
}

func (r *consumerRestart) rescan(ctx context.Context) (*scan.Report, error) {
	return session.RetryWhileUnavailable(ctx, r.Console, func(ctx context.Context) (*scan.Report, error) {
		return scan.RunAfterRead(ctx, r.Session, r.query)
	})
}

// updateNotRestarted replaces the forecast by the consumers that still have an old value after the restarts.
func (r *consumerRestart) updateNotRestarted(report *scan.Report) {
	forecast := r.notRestarted
	r.notRestarted = map[string]string{}
	for _, c := range notUpToDate(report) {
		r.notRestarted[c.key()] = cmp.Or(forecast[c.key()], c.namespace+": "+c.Message())
	}
}

// printSummary prints the result, and returns an error that lists the consumers that may keep the old value.
func (r *consumerRestart) printSummary(report *scan.Report, targets, restarts int) error {
	name := r.query.Source.DisplayName()
	var remaining []string
	for _, key := range slices.Sorted(maps.Keys(r.notRestarted)) {
		remaining = append(remaining, r.notRestarted[key])
	}
	if report.UnusedCopiesUnseen {
		r.PrintLine("%s", scan.UnusedCopiesNote(r.query.Source))
	}
	remaining = slices.Concat(remaining, report.ForbiddenReads, report.Warnings)
	workloads := textutil.Plural(restarts, "workload", "workloads")
	switch {
	case targets == 0 && len(remaining) == 0:
		r.PrintLine("%s: nothing to restart: no workload in %s has an old value", name, report.In.Any())
		for _, source := range report.Sources[:min(len(report.Sources), maxListedCopies)] {
			r.PrintLine("%s in namespace %s: %s", name, source.Namespace, source.Age(report.Now))
		}
		r.PrintLine("If the new value is not in the %s yet, run this command again once it is.", r.query.Source.Kind)
	case restarts == 0:
	case r.options.DryRun:
		r.PrintLine("%s: %s would restart (dry run)", name, workloads)
	case r.options.Wait && len(remaining) == 0:
		r.PrintLine("%s: %s restarted", name, workloads)
	case !r.options.Wait:
		wait := advice.Action{Verb: advice.Wait.Verb, Flags: "--expect KEY=FILE"}
		if report.SourceUnreadable {
			wait.Roles = advice.Editors
		}
		r.PrintLine("%s: %s will restart; %s", name, workloads,
			wait.On(advice.Target{Name: name, Namespaces: report.In.Flags()}, "before you revoke the old value"))
	}
	if len(remaining) == 0 {
		return nil
	}
	lines := []string{"these consumers of " + name + " may keep the old value:"}
	for _, line := range remaining {
		lines = append(lines, "  "+text.OneLine(line))
	}
	return errors.New(strings.Join(lines, "\n"))
}
