package kubectl

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	watchtools "k8s.io/client-go/tools/watch"

	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// waitOptions are the flags of the command wait.
type waitOptions struct {
	selector, format string
	namespaces       namespaceFlags
	keys             []string
	strict           bool
	timeout          time.Duration
	changedSince     pastTime
	values           valueFiles
}

const waitHelp = `Waits until the Pods of each workload have every change of its Secrets and ConfigMaps that was made before you ran the
command, and until an earlier manual restart is complete. It fails if a restart fails, if no policy selects a workload, or if
--timeout expires. The last line for each workload names any Pods that KICK cannot verify. With --strict, such Pods are an error.

A value from an external store reaches the cluster with a delay, through a synced Secret or the Secrets Store CSI driver. Set
--changed-since to the time of your change in the store. The command then also waits until at least one Secret or ConfigMap of
each workload has changed since that time, and until every Pod has mounted its CSI volumes since then. It prints what changed.

Before you revoke a credential, wait for secret/NAME with --expect KEY=FILE. The command then succeeds only when every copy of the
Secret has exactly that value, and no Pod that uses the Secret is older than its last change. That includes the Pods of Jobs and
of workloads that KICK does not manage, and needs neither a policy nor a running KICK. If a copy loses the value, the command
fails at once. Choose the copies with --namespaces or --namespace-selector; -A also includes unrelated Secrets of the same name.
With --old-value-file, the command also waits until that value is gone from every Secret, ConfigMap and Pod spec in these
namespaces, and until no Pod there is older than a Secret or ConfigMap that it uses. Only these two flags read values. They use
your own permissions, and the values stay on your machine. configmap/NAME works in the same way.

If you do not have the value, use --strict, set --changed-since to a time just before the change, and name the rotated keys with
--key. The command then relies on KICK's record, and fails if that cannot rule out a rollback.

With -o json or -o yaml, the messages go to standard error. A successful wait for workloads then prints their KickRequests. A wait
for a Secret, a ConfigMap or an old value always prints the report of scan, with the fields result, reasons and caveats.`

func newWait(p *plugin) *cobra.Command {
	var options waitOptions
	cmd := &cobra.Command{
		Use:   "wait (KIND/NAME... | secret/NAME | configmap/NAME | [KIND[,KIND]] -l SELECTOR)",
		Short: "Wait until workloads, or all Pods that use a Secret or ConfigMap, are up to date",
		Long:  waitHelp + "\n\n" + scan.NotCheckedHelp,
		Example: "  kubectl kick wait secret/db --namespaces shop,billing --expect password=new.txt --old-value-file old.txt\n" +
			"  kubectl kick wait deployment/web statefulset/orders --timeout 10m\n" +
			"  kubectl kick wait -A -l team=shop --strict --changed-since 2026-11-30T04:12:00Z",
		Args: func(cmd *cobra.Command, arguments []string) error {
			_, err := options.workloads("", arguments)
			if options.forSource(arguments) {
				_, err = options.source(arguments)
			}
			if err != nil {
				return withUsage(cmd, err)
			}
			return nil
		},
		RunE: p.withSession(func(ctx context.Context, s *session.Session, arguments []string) error {
			ctx, cancel := watchtools.ContextWithOptionalTimeout(ctx, max(options.timeout, 0))
			defer cancel()
			if options.forSource(arguments) {
				return waitForSource(ctx, s, options, arguments)
			}
			return waitForWorkloads(ctx, s, options, arguments)
		}),
	}
	flags := cmd.Flags()
	flags.StringVarP(&options.selector, "selector", "l", "", "Wait for the workloads with these labels")
	options.namespaces.addTo(cmd, "With -l, secret/NAME or configmap/NAME, check all namespaces")
	keysFlag(cmd, &options.keys, "With secret/NAME or configmap/NAME, the rotated `keys`; keys that changed with them count too")
	options.values.addExpectTo(cmd)
	options.values.addOldValueTo(cmd, "Also wait until the value in this `FILE` is gone from the namespaces (- is standard input)")
	flags.BoolVar(&options.strict, "strict", false, "Fail if a Pod cannot be verified, for example below a StatefulSet partition")
	flags.Var(&options.changedSince, "changed-since", "Also wait for a change since this time, such as 2026-11-30T04:12:00Z or 10m (ago)")
	durationFlag(cmd, &options.timeout, "timeout", 0, "How long to wait; 0 means no limit")
	formatFlag(cmd, &options.format, formatText, formatJSON, formatYAML)
	return cmd
}

// workloads parses the arguments. A kind without names is an error, because otherwise an empty variable in a script would select every
// workload of that kind.
func (o waitOptions) workloads(namespace string, arguments []string) (selection.Workloads, error) {
	if len(arguments) == 0 && o.selector == "" {
		return selection.Workloads{}, errors.New("wait needs a workload, such as deployment/web, or -l SELECTOR")
	}
	selected, err := selection.Parse(namespace, arguments, "", len(arguments) == 0)
	switch named := len(selected.Named) > 0; {
	case err != nil:
		return selected, err
	case named && o.selector != "":
		return selected, errors.New("names cannot be combined with -l: remove the names or the flag")
	case len(o.keys) > 0:
		return selected, errors.New("--key needs a Secret or ConfigMap: write secret/NAME in place of the workloads, or remove the flag")
	case len(o.values.expect)+len(o.values.oldValue) > 0:
		return selected, errors.New("--expect and --old-value-file check every Pod: write secret/NAME in place of the workloads")
	case named:
		return selected.InNamespaces(o.namespaces.selected(namespace))
	}
	if selected.Labels, err = selection.ParseSelector(o.selector); err == nil && selected.Labels.Empty() {
		err = errors.New("the names of the workloads are missing: write KIND/NAME, such as deployment/web, or -l SELECTOR")
	}
	selected.Namespaces = o.namespaces.selected(namespace)
	return selected, err
}

// forSource reports whether the wait is for a Secret or ConfigMap, or only for an old value.
func (o waitOptions) forSource(arguments []string) bool {
	onlyOldValue := len(arguments) == 0 && o.selector == "" && len(o.values.oldValue) > 0
	return onlyOldValue || selection.NamesSourceOrPod(arguments)
}

// source reads the arguments of such a wait.
func (o waitOptions) source(arguments []string) (scan.Query, error) {
	if len(arguments) == 0 {
		if len(o.values.expect)+len(o.keys) > 0 || o.changedSince != (pastTime{}) {
			return scan.Query{}, errors.New("--expect, --key and --changed-since need a Secret or ConfigMap: add secret/NAME")
		}
		return scan.Query{}, nil
	}
	query, err := selection.ParseQuery("wait", arguments)
	switch {
	case query.Pod != "":
		return query, errors.New("a Pod is never updated: wait for its workload, Secret or ConfigMap, or use kubectl kick explain pod/NAME")
	case err == nil && o.selector != "":
		return query, errors.New("a wait for a Secret or ConfigMap checks every Pod that uses it: remove -l")
	default:
		return query, err
	}
}

// resolve returns the options of a wait that starts now.
func (o waitOptions) resolve(now time.Time) (wait.Options, error) {
	since, err := o.changedSince.resolve(now)
	return wait.Options{StartedAt: now, Since: since, Keys: o.keys, Strict: o.strict}, err
}

func waitForWorkloads(ctx context.Context, s *session.Session, options waitOptions, arguments []string) error {
	selected, err := options.workloads(s.Namespace, arguments)
	if err != nil {
		return err
	}
	keys, err := selected.Keys(ctx, s.Cluster)
	if err != nil {
		return err
	}
	resolved, err := options.resolve(s.Now())
	if err != nil {
		return err
	}
	if err := wait.ForWorkloads(ctx, progressSession(s, options.format), keys, selected.Namespaces, resolved); err != nil {
		return err
	}
	return writeRequestsOf(ctx, s, options.format, keys)
}

func waitForSource(ctx context.Context, s *session.Session, options waitOptions, arguments []string) error {
	query, err := options.source(arguments)
	if err != nil {
		return err
	}
	query.In = options.namespaces.selected(s.Namespace)
	resolved, err := options.resolve(s.Now())
	if err != nil {
		return err
	}
	if resolved.Expected, resolved.OldValue, err = options.values.read(s.IOStreams.In); err != nil {
		return err
	}
	if isEncoded(options.format) {
		resolved.OnOutcome = func(outcome wait.Outcome) error { return write(s.Out, options.format, outcome, nil) }
	}
	return wait.ForSource(ctx, progressSession(s, options.format), query, resolved)
}
