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
		Use:   "explain KIND/NAME",
		Short: "Explain what KICK decides about a workload, and why",
		Long: "Explains the decision about one workload: the sources it consumes with their change times, the evidence that\n" +
			"its Pods carry them, the verdict, every link of the gate, and what KICK does next. It decides with the code that\n" +
			"the controllers use, on what you may read, and says what it could not see. It changes nothing.",
		Example: "  kubectl kick explain deployment/web -n shop\n  kubectl kick explain sts/orders -o json",
		Args:    cobra.RangeArgs(1, 2),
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
	formatFlag(cmd, &as, formatText, formatJSON, formatYAML)
	return cmd
}
