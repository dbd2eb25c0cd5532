package kubectl

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/internal/kubectl/scan"
	"github.com/kick-dev/kick/internal/kubectl/selection"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

func newScan(p *plugin) *cobra.Command {
	var format, selector string
	var exitCode bool
	var namespaces namespaceFlags
	cmd := &cobra.Command{
		Use:   "scan",
		Short: "Find Pods with old values of Secrets and ConfigMaps, with or without KICK",
		Long: "Lists the Pods that were scheduled before the last change of a Secret or ConfigMap that they use, and shows what would\n" +
			"restart them. It checks the Pods of every owner, works without KICK in the cluster, and changes nothing. It only fetches\n" +
			"the metadata of Secrets and ConfigMaps, but that needs the permission to list them.\n\n" + scan.NotCheckedHelp,
		Example: "  kubectl kick scan -A\n  kubectl kick scan -n shop -l team=payments -o wide --exit-code",
		Args:    cobra.NoArgs,
		RunE: p.withSession(func(ctx context.Context, s *session.Session, _ []string) error {
			labels, err := selection.ParseSelector(selector)
			if err != nil {
				return err
			}
			report, err := scan.Run(ctx, s.Cluster, scan.Query{In: namespaces.selected(s.Namespace), Labels: labels})
			if err != nil {
				return err
			}
			report.DropUpToDate()
			writeTable := func(out io.Writer) error { return report.WriteTable(out, format == formatWide) }
			if err := write(s.Out, format, report, writeTable); err != nil {
				return err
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
	formatFlag(cmd, &format, formatText, formatWide, formatJSON, formatYAML)
	return cmd
}
