package kubectl

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

func newExplain(p *plugin) *cobra.Command {
	var as string
	cmd := &cobra.Command{
		Use:   "explain (KIND/NAME | secret/NAME | configmap/NAME | pod/NAME)",
		Short: "Explain what KICK decides about a workload, who uses a source, or what a Pod has read",
		Long: "Explains the decision about one workload: the sources it consumes with their change times, the evidence that\n" +
			"its Pods carry them, the verdict, every link of the gate, and what KICK does next. It decides with the code that\n" +
			"the controllers use, on what you may read, and says what it could not see. It changes nothing.\n\n" +
			"For a Secret or ConfigMap it shows every Pod that uses it, and for a Pod every source. These forms need no KICK.",
		Example: "  kubectl kick explain deployment/web -n shop\n  kubectl kick explain sts/orders -o json\n" +
			"  kubectl kick explain secret/db",
		Args: cobra.RangeArgs(1, 2),
		RunE: p.withWorkload(func(ctx context.Context, s *session, key workload.Key) error {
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
			return write(p.Out, as, report, report.WriteText)
		}),
	}
	ofWorkload := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, arguments []string) error {
		if asksForScan(arguments) {
			return explainScanned(cmd.Context(), p, arguments, as)
		}
		return ofWorkload(cmd, arguments)
	}
	formatFlag(cmd, &as, formatText, formatJSON, formatYAML)
	return cmd
}
