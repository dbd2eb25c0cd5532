package kubectl

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
	"github.com/kick-dev/kick/internal/kubectl/wait"
)

// scanOptions are the flags of the command scan.
type scanOptions struct {
	format, selector string
	exitCode         bool
	namespaces       namespaceFlags
	values           valueFiles
}

func newScan(p *plugin) *cobra.Command {
	var options scanOptions
	cmd := &cobra.Command{
		Use:   "scan [KIND/NAME | secret/NAME | configmap/NAME | pod/NAME]",
		Short: "Find Pods with old values of Secrets and ConfigMaps, with or without KICK",
		Long: "Lists the Pods that were scheduled before the last change of a Secret or ConfigMap that they use, and shows what would\n" +
			"restart them. It checks the Pods of every owner, works without KICK in the cluster, and changes nothing. It only fetches\n" +
			"the metadata of Secrets and ConfigMaps, but that needs the permission to list them.\n\n" +
			"With --old-value-file, it reads their values too, and lists every place that has the value in the file: under any name\n" +
			"and key, inside a URI or a file, encoded, or written out in a Pod spec. The values stay on your machine.\n\n" +
			"Add --state before you change the value. The file tells kubectl kick wait where the value was, so keep it across a retry.\n" +
			"The scan then exits with 1 if it finds the value nowhere, or cannot rule it out for some Pod. It lists the readers that\n" +
			"KICK will not restart, such as Jobs, and still exits with 0: you replace those after the change.\n\n" +
			scan.NotCheckedHelp,
		Example: "  kubectl kick scan -A\n  kubectl kick scan -n shop -l team=payments -o wide --exit-code\n" +
			"  kubectl kick scan secret/db -A\n  kubectl kick scan -A --old-value-file leaked.txt\n" +
			"  kubectl kick scan --namespaces shop,billing --old-value-file old.txt --unrelated 'configmap/*' --state rotation.json",
		Args: cobra.MaximumNArgs(2),
		RunE: p.withSession(options.run),
	}
	flags := cmd.Flags()
	options.namespaces.addTo(cmd, "Check all namespaces")
	flags.StringVarP(&options.selector, "selector", "l", "", "Check the Pods with these labels")
	flags.BoolVar(&options.exitCode, "exit-code", false, "Exit with 1 if a Pod may be stale, a check is incomplete, or there are no Pods")
	options.values.addOldValueTo(cmd, "Also list the places that have the value in this `FILE` (- is standard input)",
		"Save where the old value is, and which Pods read it, in this `FILE`")
	formatFlag(cmd, &options.format, formatText, formatWide, formatJSON, formatYAML)
	return cmd
}

func (o *scanOptions) run(ctx context.Context, s *session.Session, arguments []string) error {
	if err := o.values.validate(); err != nil {
		return err
	}
	query, err := scanQuery(ctx, s, arguments, o.selector, o.namespaces)
	if err != nil {
		return err
	}
	if _, query.OldValue, err = o.values.read(s.IOStreams.In); err != nil {
		return err
	}
	query.Unrelated = o.values.unrelated
	if narrowed := query.Pod != "" || !query.Labels.Empty(); narrowed && query.OldValue != nil {
		return errors.New("--old-value-file searches whole namespaces: remove -l, or the name of the workload or Pod")
	}
	if o.values.state != "" {
		return o.prepareRotation(ctx, s, query)
	}
	report, err := scan.RunAfterRead(ctx, s, query)
	if err != nil {
		return err
	}
	if selection.NamesSourceOrPod(arguments) && len(report.Sources) == 0 {
		if err := selection.CheckExists(query, report); err != nil {
			return err
		}
	}
	if err := o.write(ctx, s, report); err != nil {
		return err
	}
	if query.OldValue != nil && len(report.ForbiddenReads) > 0 {
		return errors.New("the old value may be in an object that you do not have permission to read")
	}
	if passed := report.Verified() && report.Pods > 0; o.exitCode && !passed {
		return errSilentExit
	}
	return nil
}

func (o *scanOptions) prepareRotation(ctx context.Context, s *session.Session, query scan.Query) error {
	switch {
	case query.Source.Name != "":
		return errors.New("--state covers every Secret and ConfigMap of the namespaces: remove " + query.Source.DisplayName())
	case o.exitCode:
		return errors.New("with --state, the exit code says whether the rotation can begin: remove --exit-code")
	}
	report, err := wait.Prepare(ctx, s, query, wait.Options{
		OldValue: query.OldValue, Unrelated: query.Unrelated, StateFile: o.values.state, NamespacesChosen: o.namespaces.chosen(),
		OldValueFile: o.values.oldValue[0],
	})
	if report == nil {
		return err
	}
	return errors.Join(err, o.write(ctx, s, report))
}

func (o *scanOptions) write(ctx context.Context, s *session.Session, report *scan.Report) error {
	report.DropUpToDate()
	awaiting := report.AwaitingUser()
	if o.format == formatText { // The table has no remedies, and Next has only one.
		awaiting = scan.Shown(awaiting)
	}
	report.Advise(ctx, s.Cluster, awaiting)
	if isEncoded(o.format) {
		report.Notes = append(report.Notes, session.HealthWarnings(s.HealthAtStart)...)
	}
	return write(s.Out, o.format, report, func(out io.Writer) error { return report.WriteTable(out, o.format == formatWide) })
}

// scanQuery narrows a scan to what the arguments and flags name. A workload stands for the Pods that its selector matches.
func scanQuery(
	ctx context.Context, s *session.Session, arguments []string, selector string, namespaces namespaceFlags,
) (query scan.Query, err error) {
	switch {
	case len(arguments) == 0:
	case selection.NamesSourceOrPod(arguments):
		if query, err = selection.ParseQuery("scan", arguments); err != nil {
			return query, err
		}
	default:
		key, err := selection.ParseWorkload(s.Namespace, arguments)
		if err != nil {
			return query, fmt.Errorf("%w; to name a namespace, use -n", err)
		}
		if selector != "" || namespaces.isSet() {
			return query, errors.New("a workload is scanned in one namespace and by its own selector: use only -n NAMESPACE")
		}
		target, err := s.Workload(ctx, key)
		if err != nil {
			return query, err
		}
		if target.Selector() == nil {
			return query, fmt.Errorf("%s has no selector of its own: select its Pods with -l", key.ID())
		}
		selector = metav1.FormatLabelSelector(target.Selector())
	}
	query.In = namespaces.selected(s.Namespace)
	query.Labels, err = selection.ParseSelector(selector)
	return query, err
}
