package kubectl

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"
	"k8s.io/client-go/discovery"

	"github.com/kick-dev/kick/internal/kubectl/doctor"
)

func newDoctor(p *plugin) *cobra.Command {
	var as string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Find out what is wrong with KICK in this cluster",
		Long: "Looks at the CRDs, the manager and its permissions, its leader, the webhooks and their certificate, the ledger,\n" +
			"the GitOps tools, policies, requests and notifications, and names a remedy for each trouble. It changes nothing: where\n" +
			"it asks the API server what would happen, it asks for a dry run. It exits with 1 if there is a problem.",
		Args: cobra.NoArgs,
		RunE: p.withSession(func(ctx context.Context, s *session, _ []string) error {
			kinds, err := discovery.NewDiscoveryClientForConfig(s.Config)
			if err != nil {
				return fmt.Errorf("connect to the API server: %w", err)
			}
			in := doctor.Input{Client: s.Client, Discovery: kinds, Namespace: s.KickNamespace, Version: p.version, Now: s.Now}
			in.Impersonate = s.Impersonate
			findings := doctor.Examine(ctx, in)
			err = write(p.Out, as, findings, func(out io.Writer) error { return doctor.WriteText(out, findings) })
			if err == nil && doctor.HasProblem(findings) {
				return errFindings
			}
			return err
		}),
	}
	formatFlag(cmd, &as, formatText, formatJSON, formatYAML)
	return cmd
}
