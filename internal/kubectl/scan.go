package kubectl

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/internal/kubectl/scan"
)

func newScan(p *plugin) *cobra.Command {
	var as, selector string
	var everywhere, exitCode bool
	cmd := &cobra.Command{
		Use:   "scan",
		Short: "Find the Pods that run on old Secrets and ConfigMaps, with or without KICK",
		Long: "Lists the Pods that were scheduled before the last change of a Secret or ConfigMap that they use, whoever owns them, and\n" +
			"says what would restart them. It needs no KICK in the cluster. It fetches only the metadata of Secrets and ConfigMaps,\n" +
			"which needs the permission to list them, and it writes nothing.",
		Example: "  kubectl kick scan -A\n  kubectl kick scan -n shop -l team=payments -o wide --exit-code",
		Args:    cobra.NoArgs,
		RunE: p.withSession(func(ctx context.Context, s *session, _ []string) error {
			labels, err := parseSelector(selector)
			if err != nil {
				return err
			}
			report, err := scan.Run(ctx, s.Cluster, scan.Query{Namespace: string(s.In(everywhere)), Labels: labels})
			if err != nil {
				return err
			}
			report.DropUpToDate()
			if err := write(s.Out, as, report, func(out io.Writer) error { return report.WriteTable(out, as == formatWide) }); err != nil {
				return err
			}
			if passed := report.Verified() && report.Pods > 0; exitCode && !passed {
				return errFindings
			}
			return nil
		}),
	}
	flags := cmd.Flags()
	flags.BoolVarP(&everywhere, "all-namespaces", "A", false, "Look at all namespaces")
	flags.StringVarP(&selector, "selector", "l", "", "Check the Pods with these labels")
	flags.BoolVar(&exitCode, "exit-code", false, "Exit with 1 if a Pod may have an old value, if a check is incomplete, or without Pods")
	formatFlag(cmd, &as, formatText, formatWide, formatJSON, formatYAML)
	return cmd
}
