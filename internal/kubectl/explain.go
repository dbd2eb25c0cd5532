package kubectl

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/internal/cluster/moment"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/explain"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

// explainOptions are the flags of explain.
type explainOptions struct {
	selector, format string
	all              bool
	namespaces       namespaceFlags
}

func newExplain(p *plugin) *cobra.Command {
	var options explainOptions
	cmd := &cobra.Command{
		Use:   "explain (KIND/NAME | secret/NAME | configmap/NAME | pod/NAME | -l SELECTOR | --all)",
		Short: "Explain the state of a workload, or which Pods use a Secret or ConfigMap",
		Long: "Shows the state of a workload, the reason, and what you can do. The evidence follows: when its Secrets and ConfigMaps\n" +
			"changed, which Pods have the new values, what blocks a restart, and the last restarts. The command runs the same\n" +
			"checks as KICK, with your permissions, and lists what it could not read. It changes nothing.\n\n" +
			"For a Secret or ConfigMap, it shows the Pods, workloads and CronJobs that use it. For a Pod, it shows every Secret and\n" +
			"ConfigMap that the Pod uses. These two forms also work in a cluster without KICK.\n\n" + scan.NotCheckedHelp,
		Example: "  kubectl kick explain deployment/web -n shop\n  kubectl kick explain sts/orders -o json\n" +
			"  kubectl kick explain secret/db -A\n  kubectl kick explain -l team=shop -A",
		Args: func(cmd *cobra.Command, arguments []string) error {
			if options.selector != "" || options.all {
				return cobra.MaximumNArgs(2)(cmd, arguments)
			}
			return cobra.RangeArgs(1, 2)(cmd, arguments)
		},
		RunE: p.withWorkload(func(ctx context.Context, s *session.Session, key workload.Key) error {
			inspector, err := inspect.New(ctx, s.Cluster, key.Namespace)
			if err != nil {
				return err
			}
			target, err := s.Workload(ctx, key)
			if err != nil {
				return err
			}
			report, err := inspector.Report(ctx, target)
			if err != nil {
				return err
			}
			report = withHealth(report, key, s.HealthAtStart)
			return write(p.Out, options.format, report, report.WriteText)
		}),
	}
	explainWorkload := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, arguments []string) error {
		if selection.NamesSourceOrPod(arguments) {
			return explainSourceOrPod(cmd, p, arguments, options)
		}
		if options.selector != "" || options.all {
			return p.withSession(func(ctx context.Context, s *session.Session, _ []string) error {
				return explainSelected(ctx, s, arguments, options)
			})(cmd, arguments)
		}
		if options.namespaces.isSet() {
			return errors.New("a workload is explained in one namespace: use -n NAMESPACE, use -l, or name a Secret or ConfigMap")
		}
		return explainWorkload(cmd, arguments)
	}
	cmd.Flags().StringVarP(&options.selector, "selector", "l", "", "Explain the workloads with these labels; -o json prints an array")
	cmd.Flags().BoolVar(&options.all, "all", false, "Explain all workloads, as with -l")
	options.namespaces.addTo(cmd, "With -l, --all, a Secret, ConfigMap or Pod, check all namespaces")
	formatFlag(cmd, &options.format, formatText, formatJSON, formatYAML)
	return cmd
}

// explainSelected explains each workload that the labels select.
func explainSelected(ctx context.Context, s *session.Session, kinds []string, options explainOptions) error {
	selected, err := selection.Parse(s.Namespace, kinds, options.selector, options.all)
	if err != nil {
		return err
	}
	selected.Namespaces = options.namespaces.selected(s.Namespace)
	targets, err := selected.Read(ctx, s.Cluster)
	if err != nil {
		return err
	}
	slices.SortFunc(targets, func(a, b *workload.Workload) int { return cmp.Compare(a.Key.String(), b.Key.String()) })
	keys := make([]workload.Key, len(targets))
	for i, target := range targets {
		keys[i] = target.Key
	}
	cluster, _ := s.AtOneMoment(moment.NamespacesOf(keys))
	inspectors, err := inspect.NewInspectors(ctx, cluster, selected.Namespaces.Single())
	if err != nil {
		return err
	}
	reports := make([]explain.Report, len(targets))
	for i, target := range targets {
		report, err := inspectors.In(target.Key.Namespace).Report(ctx, target)
		if err != nil {
			return err
		}
		reports[i] = withHealth(report, target.Key, s.HealthAtStart)
	}
	return write(s.Out, options.format, reports, func(out io.Writer) error {
		for i := range reports {
			if i > 0 {
				s.PrintLine("\n---")
			}
			if err := reports[i].WriteText(out); err != nil {
				return err
			}
		}
		return nil
	})
}

// withHealth corrects a report that expects KICK to act, if KICK cannot.
func withHealth(report explain.Report, key workload.Key, current connection.Health) explain.Report {
	if current.NotRunning != "" {
		return report.WithProblem("KICK is not running: " + current.NotRunning)
	}
	if failure, failing := current.Failures.Of(key); failing {
		return report.WithProblem(failure.Message, "fix the cause of this error; KICK keeps trying")
	}
	if report.Decision.Action == explain.ActionRestart && current.Failures.MayConcern(key.Namespace) {
		return report.WithProblem("the restart is due, but KICK reports failures that may include it")
	}
	if current.Unknown != "" && report.Decision.Action == explain.ActionNothing {
		return report.WithProblem("KICK could not be asked about its failures: " + current.Unknown)
	}
	return report
}

// explainSourceOrPod explains a source or a Pod. It also explains a deleted source while Pods refer to that source.
func explainSourceOrPod(cmd *cobra.Command, p *plugin, arguments []string, options explainOptions) error {
	if options.selector != "" || options.all {
		return errors.New("-l selects workloads, as does --all: remove it, or run kubectl kick scan with the same arguments")
	}
	query, err := selection.ParseQuery("explain", arguments)
	if err != nil {
		return err
	}
	ctx := cmd.Context()
	s, err := p.connect(ctx)
	if err != nil {
		return err
	}
	defer s.ReportHealth(ctx, namespacesOfInterest(cmd, s.Namespace)...)()
	query.In = options.namespaces.selected(s.Namespace)
	query.WithoutPods = query.Pod == ""
	report, err := scan.RunAfterRead(ctx, s, query)
	if err != nil {
		return err
	}
	if err := selection.CheckExists(query, report); err != nil && len(report.Sources) == 0 {
		return err
	}
	report.Advise(ctx, s.Cluster, report.AwaitingUser())
	return write(s.Out, options.format, report, report.WriteDetails)
}
