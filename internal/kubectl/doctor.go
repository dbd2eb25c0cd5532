package kubectl

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"k8s.io/client-go/discovery"

	"github.com/kick-dev/kick/internal/kubectl/connection"
	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func newDoctor(p *plugin) *cobra.Command {
	var format string
	var allNamespaces bool
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check the KICK installation for problems",
		Long: "Checks the CRDs, the manager with its permissions and leader election, the webhooks and their certificate, the ledger,\n" +
			"the GitOps tools, policies, KickRequests and notifications, and suggests a fix for each problem. It changes nothing,\n" +
			"because its test writes are dry runs. It exits with 1 if it finds a problem.\n\n" +
			"With -n, it checks the installation, and only the policies, workloads, KickRequests and notifications of that namespace.\n" +
			"Without -n, or with KICK's own namespace, it checks those of all namespaces.",
		Example: "  kubectl kick doctor\n  kubectl kick doctor -n shop",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := p.connect(cmd.Context()) // The checks report KICK's health themselves.
			if err != nil {
				return err
			}
			kinds, err := discovery.NewDiscoveryClientForConfig(s.Config)
			if err != nil {
				return fmt.Errorf("connect to the API server: %w", err)
			}
			in := doctor.Input{Client: s.Client, Discovery: kinds, Namespace: s.KickNamespace, Version: p.version, Now: s.Now}
			in.Impersonate = s.Impersonate
			in.AskForHealth = func() (string, connection.Health) { return s.Namespace, s.AskForHealth(cmd.Context(), s.Namespace) }
			if cmd.Flags().Changed("namespace") && !allNamespaces && s.Namespace != s.KickNamespace {
				if err := s.CheckNamespace(cmd.Context(), s.Namespace); err != nil {
					return err
				}
				in.Scope = s.Namespace
			}
			cluster, _ := s.AtOneMoment([]string{in.Scope})
			in.Client = cluster.Client
			results := doctor.Run(cmd.Context(), in)
			err = write(p.Out, format, results, func(out io.Writer) error { return doctor.WriteText(out, results) })
			if err == nil && doctor.HasProblem(results) {
				return errSilentExit
			}
			return err
		},
	}
	cmd.Flags().BoolVarP(&allNamespaces, "all-namespaces", "A", false, "Check all namespaces, as without -n")
	formatFlag(cmd, &format, formatText, formatJSON, formatYAML)
	return cmd
}
