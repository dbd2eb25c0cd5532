package testbed

import (
	"context"

	"github.com/kick-dev/kick/test/internal/poll"
)

const certManagerNamespace = "cert-manager"

// startCertManager installs cert-manager's CRDs and starts its controllers, if
// the options ask for it.
func (t *Testbed) startCertManager(ctx context.Context) error {
	if !t.options.CertManager {
		return nil
	}
	if _, err := t.Kubectl(ctx, "create", "namespace", certManagerNamespace); err != nil {
		return err
	}
	if err := t.InstallCRDs(ctx, t.options.Binaries.CertManagerCRDs); err != nil {
		return err
	}
	return t.boot(ctx, CertManager, 1, func(ports []int) launch {
		return launch{
			path: t.options.Binaries.CertManager,
			args: []string{
				"-kubeconfig=" + t.kubeconfigOf(userCertManager),
				"-namespace=" + certManagerNamespace,
				"-health-address=" + local(ports[0]),
			},
			ready: healthy("http://" + local(ports[0])),
		}
	})
}

// InstallCRDs applies the CRD manifests of a file or folder, and waits until the API server serves their resources.
func (t *Testbed) InstallCRDs(ctx context.Context, path string) error {
	if _, err := t.Kubectl(ctx, "apply", "--server-side", "--validate=false", "--filename", path); err != nil {
		return err
	}
	// kubectl wait fails on a CRD that has no conditions yet.
	return poll.Until(ctx, bootTimeout, func() error {
		_, err := t.Kubectl(ctx, "wait", "--for=condition=Established", "--timeout=0", "--filename", path)
		return err
	})
}
