package testbed

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"

	"k8s.io/client-go/rest"

	"github.com/kick-dev/kick/test/internal/kubeconfig"
	"github.com/kick-dev/kick/test/internal/poll"
	"github.com/kick-dev/kick/test/testbed/internal/client"
)

// The rate of requests that clients of a testbed may make.
const (
	clientQPS   = 1000
	clientBurst = 2000
)

// site is where a testbed keeps its files, and how clients reach it.
type site struct {
	options     Options
	credentials *credentials
	// server is known once its port is.
	server string
}

// RESTConfig is the access of an administrator.
func (s *site) RESTConfig() *rest.Config { return s.configOf(userAdmin) }

// As impersonates a user, with the permissions that RBAC gives. The audit log names this user.
func (s *site) As(user string, groups ...string) *rest.Config {
	config := s.RESTConfig()
	config.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: groups}
	return config
}

// Kubeconfig is the path of the administrator's kubeconfig.
func (s *site) Kubeconfig() string { return client.Kubeconfig(s.options.Dir) }

// Binaries returns the testbed's executables.
func (s *site) Binaries() Binaries { return s.options.Binaries }

// Kubectl runs kubectl as the administrator and returns its output.
func (s *site) Kubectl(ctx context.Context, arguments ...string) (string, error) {
	return run(client.Command(ctx, s.options.Dir, s.options.Binaries.Kubectl, arguments...))
}

// Helm runs helm as the administrator, with private settings and caches, and returns its output.
func (s *site) Helm(ctx context.Context, arguments ...string) (string, error) {
	return run(client.Command(ctx, s.options.Dir, s.options.Binaries.Helm, arguments...))
}

// run returns stdout; the error holds stderr.
func run(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout = &stdout
	cmd.Stderr = &stderr
	if err := cmd.Run(); err != nil {
		return stdout.String(), fmt.Errorf("%s %s: %w: %s",
			filepath.Base(cmd.Path), strings.Join(cmd.Args[1:], " "), err, strings.TrimSpace(stderr.String()))
	}
	return stdout.String(), nil
}

func (s *site) configOf(user string) *rest.Config {
	return &rest.Config{
		Host:        s.server,
		BearerToken: s.credentials.tokens[user],
		CAData:      s.credentials.caPEM,
		QPS:         clientQPS,
		Burst:       clientBurst,
		UserAgent:   "testbed-" + user,
	}
}

// kubeconfigOf is the path of the kubeconfig of one of the testbed's own users.
func (s *site) kubeconfigOf(user string) string {
	return filepath.Join(s.credentials.dir, strings.ReplaceAll(user, ":", "_")+".kubeconfig")
}

func (s *site) writeKubeconfigs() error {
	for user := range groupsOf {
		path := s.kubeconfigOf(user)
		if user == userAdmin {
			path = s.Kubeconfig()
		}
		if err := kubeconfig.Write(path, "", s.configOf(user)); err != nil {
			return err
		}
	}
	return nil
}

// Dir is the testbed's folder.
func (s *site) Dir() string { return s.options.Dir }

// EtcdDir is the folder in which etcd stores its data.
func (s *site) EtcdDir() string { return filepath.Join(s.options.Dir, "etcd") }

func (s *site) logDir() string { return filepath.Join(s.options.Dir, "logs") }

func (s *site) egressFile() string { return filepath.Join(s.options.Dir, "egress.yaml") }

// InstallCRDs applies the CRD manifests of a file or folder, and waits until the API server serves their resources.
func (s *site) InstallCRDs(ctx context.Context, path string) error {
	if _, err := s.Kubectl(ctx, "apply", "--server-side", "--validate=false", "--filename", path); err != nil {
		return err
	}
	// kubectl wait fails on a CRD that has no conditions yet.
	return poll.Until(ctx, bootTimeout, func() error {
		_, err := s.Kubectl(ctx, "wait", "--for=condition=Established", "--timeout=0", "--filename", path)
		return err
	})
}
