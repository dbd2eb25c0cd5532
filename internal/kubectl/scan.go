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
)

func newScan(p *plugin) *cobra.Command {
	var format, selector string
	var exitCode bool
	var namespaces namespaceFlags
	var values valueFiles
	cmd := &cobra.Command{
		Use:   "scan [KIND/NAME | secret/NAME | configmap/NAME | pod/NAME]",
		Short: "Find Pods with old values of Secrets and ConfigMaps, with or without KICK",
		Long: "Lists the Pods that were scheduled before the last change of a Secret or ConfigMap that they use, and shows what would\n" +
			"restart them. It checks the Pods of every owner, works without KICK in the cluster, and changes nothing. It only fetches\n" +
			"the metadata of Secrets and ConfigMaps, but that needs the permission to list them.\n\n" +
			"With --old-value-file, it reads their values too, and lists every place that has the value in the file: under any name\n" +
			"and key, inside a URI or a file, encoded, or written out in a Pod spec. The values stay on your machine.\n\n" +
			scan.NotCheckedHelp,
		Example: "  kubectl kick scan -A\n  kubectl kick scan -n shop -l team=payments -o wide --exit-code\n" +
			"  kubectl kick scan secret/db -A\n  kubectl kick scan -A --old-value-file leaked.txt",
		Args: cobra.MaximumNArgs(2),
		RunE: p.withSession(func(ctx context.Context, s *session.Session, arguments []string) error {
			query, err := scanQuery(ctx, s, arguments, selector, namespaces)
			if err != nil {
				return err
			}
			if _, query.OldValue, err = values.read(s.IOStreams.In); err != nil {
				return err
			}
			if narrowed := query.Pod != "" || !query.Labels.Empty(); narrowed && query.OldValue != nil {
				return errors.New("--old-value-file searches whole namespaces: remove -l, or the name of the workload or Pod")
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
			report.DropUpToDate()
			if isEncoded(format) {
				report.Notes = append(report.Notes, session.HealthWarnings(s.HealthAtStart)...)
			}
			writeTable := func(out io.Writer) error { return report.WriteTable(out, format == formatWide) }
			if err := write(s.Out, format, report, writeTable); err != nil {
				return err
			}
			if query.OldValue != nil && len(report.ForbiddenReads) > 0 {
				return errors.New("the old value may be in an object that you do not have permission to read")
			}
			if passed := report.Verified() && report.Pods > 0; exitCode && !passed {
				return errSilentExit
			}
			return nil
		}),
	}
	flags := cmd.Flags()
	namespaces.addTo(cmd, "Check all namespaces")
	flags.StringVarP(&selector, "selector", "l", "", "Check the Pods with these labels")
	flags.BoolVar(&exitCode, "exit-code", false, "Exit with 1 if a Pod may be stale, a check is incomplete, or there are no Pods")
	values.addOldValueTo(cmd, "Also list the places that have the value in this `FILE` (- is standard input)")
	formatFlag(cmd, &format, formatText, formatWide, formatJSON, formatYAML)
	return cmd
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
