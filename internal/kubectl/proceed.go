package kubectl

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/restart"
	"github.com/kick-dev/kick/internal/kubectl/session"
)

func newProceed(p *plugin) *cobra.Command {
	var override bool
	var format string
	cmd := &cobra.Command{
		Use:   "proceed KIND/NAME",
		Short: "Let the workloads that wait for a canary restart anyway",
		Long: "Treats the current restart of a canary as successful, so that the workloads that wait for it can restart. It also\n" +
			"skips a canary that never starts its restart. Check the canary's Pods first, because they may be failing on the change.\n\n" +
			"Name the canary or any waiting workload. Windows and concurrency limits still apply, and the next change gets a canary again.",
		Example: "  kubectl kick proceed deployment/router -n shop",
		Args:    cobra.RangeArgs(1, 2),
		RunE: p.withWorkload(func(ctx context.Context, s *session.Session, key workload.Key) error {
			if err := restart.Proceed(ctx, progressSession(s, format), key, override); err != nil {
				return err
			}
			return writeRequestsOf(ctx, s, format, []workload.Key{key})
		}),
	}
	cmd.Flags().BoolVar(&override, "override", false, "Also skip a canary that a ClusterKickPolicy requires; needs the override role")
	formatFlag(cmd, &format, formatText, formatJSON, formatYAML)
	return cmd
}
