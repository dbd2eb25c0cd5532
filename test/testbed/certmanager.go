package testbed

import (
	"context"
)

const certManagerNamespace = "cert-manager"

// startCertManager installs cert-manager's CRDs and starts its controllers, if
// the options ask for it.
func (s *servers) startCertManager(ctx context.Context) error {
	if !s.options.CertManager {
		return nil
	}
	if s.options.EtcdData == "" {
		if _, err := s.Kubectl(ctx, "create", "namespace", certManagerNamespace); err != nil {
			return err
		}
		if err := s.InstallCRDs(ctx, s.options.Binaries.CertManagerCRDs); err != nil {
			return err
		}
	}
	return s.boot(ctx, CertManager, 1, func(ports []int) launch {
		return launch{
			path: s.options.Binaries.CertManager,
			args: []string{
				"-kubeconfig=" + s.kubeconfigOf(userCertManager),
				"-namespace=" + certManagerNamespace,
				"-health-address=" + local(ports[0]),
			},
			ready: healthy("http://" + local(ports[0])),
		}
	})
}
