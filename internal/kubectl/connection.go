package kubectl

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/workload"
)

// defaultKickNamespace is the namespace that the installation guide uses.
const defaultKickNamespace = "kick-system"

// connection holds kubectl's flags for reaching the cluster.
type connection struct {
	flags         *genericclioptions.ConfigFlags
	streams       genericiooptions.IOStreams
	version       string
	kickNamespace string
}

// session is a connection in use.
type session struct {
	*connection
	config *rest.Config
	client client.WithWatch
	clock  *servertime.Clock
	// namespace comes from -n or from the kubeconfig context.
	namespace string
}

func scheme() *runtime.Scheme {
	scheme := runtime.NewScheme()
	utilruntime.Must(clientgoscheme.AddToScheme(scheme))
	utilruntime.Must(certmanagerv1.AddToScheme(scheme))
	utilruntime.Must(v1alpha1.AddToScheme(scheme))
	return scheme
}

// open connects.
func (c *connection) open() (*session, error) {
	namespace, _, err := c.flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return nil, fmt.Errorf("find out the namespace: %w", err)
	}
	config, err := c.flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	s := &session{connection: c, config: config, namespace: namespace, clock: servertime.New(clock.RealClock{})}
	config.UserAgent = "kubectl-kick/" + c.version
	config.QPS, config.Burst = 50, 100
	config.WarningHandler = rest.NoWarnings{}
	config.Wrap(s.clock.Wrap)
	if s.client, err = client.NewWithWatch(config, client.Options{Scheme: scheme()}); err != nil {
		return nil, fmt.Errorf("connect to the API server: %w", err)
	}
	return s, nil
}

// withSession makes the RunE of a command that needs the cluster.
func (c *connection) withSession(run func(context.Context, *session, []string) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, arguments []string) error {
		s, err := c.open()
		if err != nil {
			return err
		}
		s.locate(cmd.Context())
		return run(cmd.Context(), s, arguments)
	}
}

// withWorkload makes the RunE of a command whose arguments name a workload.
func (c *connection) withWorkload(run func(context.Context, *session, workload.Key) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, arguments []string) error {
		key, err := parseWorkload("", arguments) // A usage error does not wait for the cluster.
		if err != nil {
			return err
		}
		return c.withSession(func(ctx context.Context, s *session, _ []string) error {
			key.Namespace = s.namespace
			return run(ctx, s, key)
		})(cmd, arguments)
	}
}

func (s *session) workloads() *workload.Client {
	return &workload.Client{Cache: s.client, Live: s.client, Unindexed: true}
}

// workload reads a workload that has to exist.
func (s *session) workload(ctx context.Context, key workload.Key) (*workload.Workload, error) {
	target, err := s.workloads().Read(ctx, key)
	if err == nil && target == nil {
		err = fmt.Errorf("%s is not in namespace %s", shown(key.Kind, key.Name), key.Namespace)
	}
	return target, err
}

// now is the current time on the API server's clock.
func (s *session) now() time.Time { return s.clock.Now() }

// withRemedy adds a remedy to the text of an error, if it knows one.
func withRemedy(err error) string {
	text := err.Error()
	switch {
	case meta.IsNoMatchError(err) && strings.Contains(text, v1alpha1.GroupVersion.Group):
		return text + "\nThis cluster does not know KICK's kinds. `kubectl kick doctor` says what is missing."
	case apierrors.IsForbidden(err):
		return text + "\nWhich rights a command needs: docs/kubectl-kick.md."
	default:
		return text
	}
}

// say writes a line to standard output, and remark to standard error. Both ignore write errors.
func (c *connection) say(format string, args ...any) { line(c.streams.Out, format, args...) }

func (c *connection) remark(format string, args ...any) { line(c.streams.ErrOut, format, args...) }

func line(out io.Writer, format string, args ...any) {
	fmt.Fprintf(out, format+"\n", args...) //nolint:errcheck // There is nowhere to complain.
}
