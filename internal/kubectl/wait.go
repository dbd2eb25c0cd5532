package kubectl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

// waitOptions are the flags of the command wait.
type waitOptions struct {
	selector     string
	namespaces   namespaceFlags
	keys         []string
	strict       bool
	timeout      time.Duration
	changedSince pastTime
}

const waitHelp = `Waits until the Pods of each workload have every change of its Secrets and ConfigMaps that was made before you ran the
command, and until an earlier manual restart is complete. It fails if a restart fails, if no policy selects a workload, or if
--timeout expires. The last line for each workload names any Pods that KICK cannot verify. With --strict, such Pods are an error.

A value from an external store reaches the cluster with a delay, through a synced Secret or the Secrets Store CSI driver. Set
--changed-since to the time of your change in the store. The command then also waits until at least one Secret or ConfigMap of
each workload has changed since that time, and until every Pod has mounted its CSI volumes since then. It prints what changed.

With secret/NAME, the command succeeds only when the old value is gone from the Secret and from every Pod, including the Pods of
Jobs and of workloads that KICK does not manage. If the old value returns, the command fails at once: do not revoke that value.
Set --changed-since to a time just before your change, and name the keys that you rotate with --key. If the Secret has copies,
choose their namespaces with --namespaces or --namespace-selector; -A also includes unrelated Secrets of the same name.
configmap/NAME works in the same way, but a ConfigMap may return to earlier content unless you set --changed-since.`

func newWait(p *plugin) *cobra.Command {
	var options waitOptions
	cmd := &cobra.Command{
		Use:   "wait (KIND/NAME... | secret/NAME | configmap/NAME | [KIND[,KIND]] -l SELECTOR)",
		Short: "Wait until workloads, or all Pods that use a Secret or ConfigMap, are up to date",
		Long:  waitHelp,
		Example: "  kubectl kick wait secret/db --namespaces shop,billing --key password --changed-since \"$since\" --strict\n" +
			"  kubectl kick wait deployment/web statefulset/orders --timeout 10m\n" +
			"  kubectl kick wait -A -l team=shop --strict --changed-since 2026-11-30T04:12:00Z",
		Args: func(cmd *cobra.Command, arguments []string) error {
			_, err := options.workloads("", arguments)
			if namesSourceOrPod(arguments) {
				_, err = options.source(arguments)
			}
			if err != nil {
				return withUsage(cmd, err)
			}
			return nil
		},
		RunE: p.withSession(func(ctx context.Context, s *session, arguments []string) error {
			ctx, cancel := watchtools.ContextWithOptionalTimeout(ctx, max(options.timeout, 0))
			defer cancel()
			if namesSourceOrPod(arguments) {
				return waitForSource(ctx, s, options, arguments)
			}
			return waitForWorkloads(ctx, s, options, arguments)
		}),
	}
	flags := cmd.Flags()
	flags.StringVarP(&options.selector, "selector", "l", "", "Wait for the workloads with these labels")
	options.namespaces.addTo(cmd, "With -l, secret/NAME or configmap/NAME, check all namespaces")
	keysFlag(cmd, &options.keys, "With secret/NAME or configmap/NAME, the `keys` that are being rotated; other keys do not count")
	flags.BoolVar(&options.strict, "strict", false, "Fail if a Pod cannot be verified, for example below a StatefulSet partition")
	flags.Var(&options.changedSince, "changed-since", "Also wait for a change since this time, such as 2026-11-30T04:12:00Z or 10m (ago)")
	durationFlag(cmd, &options.timeout, "timeout", 0, "How long to wait; 0 means no limit")
	return cmd
}

// workloads reads the arguments. A kind alone is refused, because an empty variable in a script would otherwise change the question.
func (o waitOptions) workloads(namespace string, arguments []string) (selection, error) {
	if len(arguments) == 0 && o.selector == "" {
		return selection{}, errors.New("wait needs a workload, such as deployment/web, or -l SELECTOR")
	}
	selected, err := parseSelection(namespace, arguments, "", len(arguments) == 0)
	switch named := len(selected.named) > 0; {
	case err != nil:
		return selected, err
	case named && o.selector != "":
		return selected, errors.New("names cannot be combined with -l: remove the names or the flag")
	case len(o.keys) > 0:
		return selected, errors.New("--key needs a Secret or ConfigMap: write secret/NAME in place of the workloads, or remove the flag")
	case named:
		return selected.inNamespaces(o.namespaces.selected(namespace))
	}
	if selected.labels, err = parseSelector(o.selector); err == nil && selected.labels.Empty() {
		err = errors.New("the names of the workloads are missing: write KIND/NAME, such as deployment/web, or -l SELECTOR")
	}
	selected.namespaces = o.namespaces.selected(namespace)
	return selected, err
}

// pollInterval is the time between two rounds of checks.
const pollInterval = time.Second

// maxReportedFailures limits the failures that the error of a wait repeats.
const maxReportedFailures = 20

// workloadsWait waits for several workloads. The failure of one does not end the wait for the others.
type workloadsWait struct {
	*session
	options    waitOptions
	namespaces connection.Namespaces
	// startedAt is the moment of the call. since is the time of --changed-since, zero without that flag.
	startedAt, since  time.Time
	multipleWorkloads bool
	inspectors        map[string]*inspect.Inspector
	pending           []*waiter
	failures          []error
}

func waitForWorkloads(ctx context.Context, s *session, options waitOptions, arguments []string) error {
	selected, err := options.workloads(s.Namespace, arguments)
	if err != nil {
		return err
	}
	keys, err := selected.keys(ctx, s.Cluster)
	if err != nil {
		return err
	}
	g := &workloadsWait{session: s, options: options, startedAt: s.Now(), multipleWorkloads: len(keys) > 1, inspectors: map[string]*inspect.Inspector{}}
	g.namespaces = selected.namespaces
	if g.since, err = options.changedSince.resolve(g.startedAt); err != nil {
		return err
	}
	for _, key := range keys {
		g.fail(key, g.add(ctx, key))
	}
	for g.poll(ctx); len(g.pending) > 0 && sleep(ctx, pollInterval); {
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
	w := &waiter{cluster: g.Cluster, inspector: g.inspectors[key.Namespace], key: key, startedAt: g.startedAt, since: g.since}
	if err := w.start(ctx); err != nil {
		return err
	}
	if key != w.key {
		g.printLine("%s only supplies the Pod template of %s, so this command waits for %[2]s", g.name(key), kindAndName(w.key))
	}
	if !slices.ContainsFunc(g.pending, func(other *waiter) bool { return other.key == w.key }) {
		g.pending = append(g.pending, w)
	}
	return nil
}

// poll checks each open workload once, and prints what is new.
func (g *workloadsWait) poll(ctx context.Context) {
	g.pending = slices.DeleteFunc(g.pending, func(w *waiter) bool {
		seen, err := retryWhileUnavailable(ctx, g.console, w.check)
		switch {
		case ctx.Err() != nil:
			return false
		case err != nil:
			g.fail(w.key, err)
		case seen.done:
			g.fail(w.key, seen.printSummary(g.session, g.name(w.key), g.startedAt, g.options.strict))
		case seen.line != w.lastLine && g.multipleWorkloads:
			g.printLine("%s: %s", g.name(w.key), seen.line)
		case seen.line != w.lastLine:
			g.printLine("%s", seen.line)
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
		g.printLine("%s: failed: %v", g.name(key), err)
	}
	if g.namespaces.Single() == "" {
		err = fmt.Errorf("namespace %s: %w", key.Namespace, err)
	}
	g.failures = append(g.failures, err)
}

func (g *workloadsWait) name(key workload.Key) string { return displayName(g.namespaces, key) }

func waitStoppedError(ctx context.Context, name, last string) error {
	if last == "" {
		return fmt.Errorf("%s waiting for %s before the first check finished", stopReason(ctx), name)
	}
	return fmt.Errorf("%s waiting for %s; this does not cancel any restart; last state: %s", stopReason(ctx), name, last)
}

// stopReason tells the end of --timeout from an interrupt.
func stopReason(ctx context.Context) string {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return "timed out"
	}
	return "interrupted while"
}
