// Package connection connects to the API server with the user's permissions, and holds the reads that several commands need. It
// prints nothing.
package connection

import (
	"context"
	"fmt"
	"time"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/cli-runtime/pkg/genericclioptions"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // The auth providers of a kubeconfig, as in kubectl.
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/kick-dev/kick/api/v1alpha1"
	"github.com/kick-dev/kick/internal/cluster/moment"
	"github.com/kick-dev/kick/internal/cluster/servertime"
	"github.com/kick-dev/kick/internal/cluster/workload"
	"github.com/kick-dev/kick/internal/core/request"
	"github.com/kick-dev/kick/internal/kubectl/installation"
)

// Cluster is an open connection.
type Cluster struct {
	Config *rest.Config
	Client client.WithWatch
	Clock  *servertime.Clock
	// Namespace comes from -n or from the kubeconfig context.
	Namespace string
	// KickNamespace is where KICK is installed. Open leaves it empty, because the search costs requests.
	KickNamespace string
	// OnWarning gets the warnings of the API server. It is nil to discard them.
	OnWarning func(string)
	// canaryNames holds the names that ResolveCanaryName has searched for.
	canaryNames map[string]string
}

// Scheme holds the types of Kubernetes, cert-manager, Argo Rollouts and KICK.
func Scheme() *runtime.Scheme {
	scheme := runtime.NewScheme()
	utilruntime.Must(clientgoscheme.AddToScheme(scheme))
	utilruntime.Must(certmanagerv1.AddToScheme(scheme))
	utilruntime.Must(v1alpha1.AddToScheme(scheme))
	utilruntime.Must(workload.AddToScheme(scheme))
	return scheme
}

// Open connects with the settings of kubectl's flags. The version goes into the user agent.
func Open(flags *genericclioptions.ConfigFlags, version string) (*Cluster, error) {
	namespace, _, err := flags.ToRawKubeConfigLoader().Namespace()
	if err != nil {
		return nil, fmt.Errorf("determine the namespace: %w", err)
	}
	config, err := flags.ToRESTConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	c := &Cluster{Config: config, Namespace: namespace, Clock: servertime.New(clock.RealClock{})}
	config.UserAgent = "kubectl-kick/" + version
	config.QPS = -1 // Few requests are in flight at once, and the API server has its own limits.
	config.WarningHandler = c
	if config.ExecProvider != nil {
		if config.ExecProvider.PluginPolicy, err = credentialPluginPolicy(); err != nil {
			return nil, err
		}
	}
	config.Wrap(c.Clock.Wrap)
	if c.Client, err = client.NewWithWatch(config, client.Options{Scheme: Scheme()}); err != nil {
		return nil, fmt.Errorf("connect to the API server: %w", err)
	}
	return c, nil
}

// HandleWarningHeader implements rest.WarningHandler.
func (c *Cluster) HandleWarningHeader(_ int, _, warning string) {
	if c.OnWarning != nil {
		c.OnWarning(warning)
	}
}

// Impersonate returns a client that acts as another user.
func (c *Cluster) Impersonate(user string) (client.Client, error) {
	config := rest.CopyConfig(c.Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: user}
	return client.New(config, client.Options{Scheme: c.Client.Scheme(), Mapper: c.Client.RESTMapper()})
}

// AtOneMoment returns a cluster for a command that checks many workloads in some namespaces. See moment.Client.Begin.
func (c *Cluster) AtOneMoment(namespaces []string) (_ *Cluster, begin func(namespaces []string)) {
	reads := &moment.Client{WithWatch: c.Client, KickNamespace: c.KickNamespace}
	reads.Begin(namespaces)
	cluster := *c
	cluster.Client = reads
	return &cluster, reads.Begin
}

// Now is the current time on the API server's clock.
func (c *Cluster) Now() time.Time { return c.Clock.Now() }

// In restricts a list to the user's namespace, unless allNamespaces is true.
func (c *Cluster) In(allNamespaces bool) client.InNamespace {
	if allNamespaces {
		return metav1.NamespaceAll
	}
	return client.InNamespace(c.Namespace)
}

// Workloads reads workloads from the API server.
func (c *Cluster) Workloads() *workload.Client {
	return &workload.Client{Live: c.Client, IndexLocally: true}
}

// Workload reads a workload that has to exist. The name may also come from a KickRequest whose name is shortened.
func (c *Cluster) Workload(ctx context.Context, key workload.Key) (*workload.Workload, error) {
	target, err := c.Workloads().GetLive(ctx, key)
	if missing := err == nil && target == nil; missing {
		var r v1alpha1.KickRequest
		name := client.ObjectKey{Namespace: key.Namespace, Name: request.Name(key.Kind, key.Name)}
		if c.Client.Get(ctx, name, &r) == nil && workload.TargetOf(&r) != key {
			return c.Workload(ctx, workload.TargetOf(&r))
		}
		err = fmt.Errorf("%s was not found in namespace %s", key.ID(), key.Namespace)
	}
	return target, err
}

// Manager reads the installed manager, nil if there is none.
func (c *Cluster) Manager(ctx context.Context) (*installation.Manager, error) {
	manager, err := installation.Find(ctx, c.Client, c.KickNamespace)
	if err != nil {
		return nil, fmt.Errorf("look for KICK in namespace %s: %w", c.KickNamespace, err)
	}
	return manager, nil
}

// User asks the API server for the caller's user name.
func (c *Cluster) User(ctx context.Context) (string, error) {
	review := &authenticationv1.SelfSubjectReview{}
	switch err := c.Client.Create(ctx, review); {
	case err == nil:
		return review.Status.UserInfo.Username, nil
	case apierrors.IsForbidden(err) && c.Config.Impersonate.UserName != "": // Constrained impersonation may not permit the question.
		return c.Config.Impersonate.UserName, nil
	default:
		return "", fmt.Errorf("ask the API server who you are: %w", err)
	}
}
