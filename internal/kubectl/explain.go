package kubectl

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/kubectl/inspect"
)

func newExplain(p *plugin) *cobra.Command {
	var format string
	var namespaces namespaceFlags
	cmd := &cobra.Command{
		Use:   "explain (KIND/NAME | secret/NAME | configmap/NAME | pod/NAME)",
		Short: "Explain the state of a workload, or which Pods use a Secret or ConfigMap",
		Long: "Shows the state of a workload, the reason, and what you can do. The evidence follows: when its Secrets and ConfigMaps\n" +
			"changed, which Pods have the new values, what blocks a restart, and the last restarts. The command runs the same\n" +
			"checks as KICK, with your permissions, and lists what it could not read. It changes nothing.\n\n" +
			"For a Secret or ConfigMap, it shows every Pod, workload and CronJob that uses it. For a Pod, it shows every Secret and\n" +
			"ConfigMap that the Pod uses. These two forms also work in a cluster without KICK.",
		Example: "  kubectl kick explain deployment/web -n shop\n  kubectl kick explain sts/orders -o json\n" +
			"  kubectl kick explain secret/db -A",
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
			return write(p.Out, format, report, report.WriteText)
		}),
	}
	ofWorkload := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, arguments []string) error {
		if namesSourceOrPod(arguments) {
			return explainSourceOrPod(cmd.Context(), p, arguments, namespaces, format)
		}
		if namespaces.isSet() {
			return errors.New("a workload is explained in one namespace: use -n NAMESPACE, or name a Secret or ConfigMap")
		}
		return ofWorkload(cmd, arguments)
	}
	namespaces.addTo(cmd, "With a Secret, ConfigMap or Pod, check all namespaces")
	formatFlag(cmd, &format, formatText, formatJSON, formatYAML)
	return cmd
}
